using System.Security.Cryptography;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Replication;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>A record on its way to another datacenter.</summary>
/// <param name="Key">Its id in the table.</param>
/// <param name="Content">The command that makes it, without indexes. Equal records have equal contents.</param>
internal sealed record ReplicaRecord(string Key, byte[] Content)
{
    /// <summary>Length of a digest.</summary>
    public const int DigestBytes = 16;

    /// <summary>Changes with the content.</summary>
    public byte[] Digest => SHA256.HashData(Content)[..DigestBytes];
}

/// <summary>A record or key whose write the state has refused.</summary>
internal sealed record Refused<T>(T Record, string Reason);

/// <summary>Returns the keys that were written or deleted between some root and a later one. It keeps one table of the first.</summary>
internal delegate IEnumerable<string> ChangedKeys(StateRoot later);

/// <summary>A table that the primary datacenter owns, and that all others copy (datacenters 4.1). The same code reads it on both sides. Immutable.</summary>
public abstract class ReplicatedTable
{
    /// <summary>Commands under way for one table. Three tables and the ends of sessions together stay below 512.</summary>
    private const int Together = 96;

    /// <summary>Policies of access control.</summary>
    public static ReplicatedTable Policies { get; } = new PolicyTable();

    /// <summary>Roles.</summary>
    public static ReplicatedTable Roles { get; } = new RoleTable();

    /// <summary>Tokens that are valid in all datacenters.</summary>
    public static ReplicatedTable Tokens { get; } = new TokenTable();

    /// <summary>Config entries, which contain the intentions.</summary>
    public static ReplicatedTable ConfigEntries { get; } = new EntryTable();

    /// <summary>The mesh gateways of all datacenters.</summary>
    public static ReplicatedTable FederationStates { get; } = new GatewayTable();

    /// <summary>All tables.</summary>
    public static IReadOnlyList<ReplicatedTable> All { get; } = [Policies, Roles, Tokens, ConfigEntries, FederationStates];

    /// <summary>Name in requests, texts and metrics.</summary>
    public abstract string Name { get; }

    /// <summary>True for the tables of access control.</summary>
    public bool IsOfAcl => this is AclReplica;

    /// <summary>The table for watches.</summary>
    internal abstract WatchTable Table { get; }

    /// <summary>Returns a digest of a config entry that is the same for its copies; null if it is missing, or never copied.</summary>
    public static string? DigestOfEntry(StateRoot root, string kind, string name) =>
        ConfigEntries.Find(root, $"{kind}/{name}") is { } record ? Convert.ToHexString(record.Digest) : null;

    /// <summary>Log index of the last change.</summary>
    internal abstract long IndexOf(StateRoot root);

    /// <summary>All records that are copied.</summary>
    internal abstract IEnumerable<ReplicaRecord> Records(StateRoot root);

    /// <summary>One of these records, or null.</summary>
    internal abstract ReplicaRecord? Find(StateRoot root, string key);

    /// <summary>The digest of the record with exactly this key, or null. <see cref="Find"/> may ignore the case.</summary>
    internal byte[]? DigestOf(StateRoot root, string key) => Find(root, key) is { } record && record.Key == key ? record.Digest : null;

    /// <summary>Begins to follow the changes after a root. Null for a table that is so small that it is always listed whole.</summary>
    internal virtual ChangedKeys? ChangesAfter(StateRoot root) => null;

    /// <summary>The key of the record that a content from outside makes; null for one that is never copied.</summary>
    /// <exception cref="InvalidDataException">The content is none of this table.</exception>
    internal abstract string? KeyOf(byte[] content);

    /// <summary>The table that lacks a record to which a content links; null if all are there.</summary>
    internal virtual ReplicatedTable? MissingLink(StateRoot root, byte[] content) => null;

    /// <summary>Why a caller may not copy the table, or null. A part of it would not do: what is missing would be deleted in the other datacenters.</summary>
    internal abstract string? Refusal(Authorizer rights, StateRoot root);

    /// <summary>True for a record that each cluster has from its beginning.</summary>
    internal virtual bool IsBuiltIn(string key) => false;

    /// <summary>Deletes records.</summary>
    /// <returns>Errors.</returns>
    internal abstract Task<IReadOnlyList<string>> DeleteAsync(IReplicaHost server, IReadOnlyCollection<string> keys, CancellationToken cancellation);

    /// <summary>Creates or replaces records. What is refused is not written.</summary>
    /// <returns>The refused ones with the reason.</returns>
    internal abstract Task<IReadOnlyList<Refused<ReplicaRecord>>> PutAsync(IReplicaHost server, IReadOnlyList<ReplicaRecord> records, CancellationToken cancellation);

    /// <summary>Frees the unique names that these records have here, so that others can take them.</summary>
    internal virtual Task ReleaseNamesAsync(IReplicaHost server, IReadOnlyList<ReplicaRecord> records, CancellationToken cancellation) => Task.CompletedTask;

    private protected static T CommandOf<T>(byte[] content) where T : ICommand<T>
    {
        var reader = new Core.Codec.FieldReader(content);
        if ((CommandKind)reader.Byte() != T.Kind)
            throw new InvalidDataException("the primary datacenter sent a record of another table");
        T command = T.Read(ref reader);
        reader.End();
        return command;
    }

    private protected static byte[] ContentOf<T>(T command) where T : ICommand<T>
    {
        using CommandBuffer encoded = command.Encode();
        return encoded.Span.ToArray();
    }

    /// <summary><paramref name="keyOf"/> returns null for a record that is never copied.</summary>
    private protected static ChangedKeys ChangesAfter<T>(StateRoot root, Func<StateRoot, OrderedIndex<T>> indexOf, Func<T, string?> keyOf)
        where T : class
    {
        OrderedIndex<T> before = indexOf(root);
        return later => OrderedIndexDifference.Between(before, indexOf(later))
            .SelectMany(static change => new[] { change.Before, change.After }).OfType<T>().Select(keyOf).OfType<string>().Distinct();
    }

    /// <summary>Writes commands of the same kind, many at a time.</summary>
    private protected static async Task<IReadOnlyList<Refused<T>>> ProposeAsync<T>(
        IReplicaHost server, IEnumerable<T> items, Func<T, CommandBuffer> command, CancellationToken cancellation)
    {
        var refused = new List<Refused<T>>();
        foreach (T[] some in items.Chunk(Together))
        {
            CommandResult[] results = await Task.WhenAll(some.Select(item => server.WriteAsync(command(item), cancellation))).ConfigureAwait(false);
            for (int i = 0; i < some.Length; i++)
            {
                if (results[i].Refusal is { } reason)
                    refused.Add(new Refused<T>(some[i], reason));
            }
        }

        return refused;
    }

    /// <summary>Tables whose records do not depend on each other when they are put.</summary>
    private abstract class PlainReplica : ReplicatedTable
    {
        internal override async Task<IReadOnlyList<string>> DeleteAsync(IReplicaHost server, IReadOnlyCollection<string> keys, CancellationToken cancellation) =>
            [.. (await ProposeAsync(server, keys, Deletion, cancellation).ConfigureAwait(false)).Select(static refused => refused.Reason)];

        internal override Task<IReadOnlyList<Refused<ReplicaRecord>>> PutAsync(IReplicaHost server, IReadOnlyList<ReplicaRecord> records, CancellationToken cancellation) =>
            ProposeAsync(server, records, static record =>
            {
                var command = new CommandBuffer(record.Content.Length);
                System.Buffers.BuffersExtensions.Write(command, record.Content);
                return command;
            }, cancellation);

        protected abstract CommandBuffer Deletion(string key);
    }

    private sealed class GatewayTable : PlainReplica
    {
        public override string Name => "federation-state";

        internal override WatchTable Table => WatchTable.FederationStates;

        internal override long IndexOf(StateRoot root) => root.FederationStates.Index;

        internal override string? Refusal(Authorizer rights, StateRoot root) =>
            rights.Allows(new AclRight(AclResource.Operator, AclLevel.Read)) ? null : "the replication token does not grant operator:read";

        internal override IEnumerable<ReplicaRecord> Records(StateRoot root) => root.FederationStates.ByDatacenter.Keys.Select(key => Find(root, key)!);

        internal override ReplicaRecord? Find(StateRoot root, string key) =>
            root.FederationStates.ByDatacenter.TryGetValue(key, out FederationState? state) ? new ReplicaRecord(key, ContentOf(new SetFederationState(state))) : null;

        internal override string? KeyOf(byte[] content) => CommandOf<SetFederationState>(content).Wanted.Datacenter;

        protected override CommandBuffer Deletion(string key) => new DeleteFederationState(key).Encode();
    }

    private abstract class AclReplica : PlainReplica
    {
        internal override string? Refusal(Authorizer rights, StateRoot root) => rights.Missing(new AclRight(AclResource.Acl, AclLevel.Read)) is null ? null : "the replication token does not grant acl:read";

        internal override Task ReleaseNamesAsync(IReplicaHost server, IReadOnlyList<ReplicaRecord> records, CancellationToken cancellation) =>
            ProposeAsync(server, records.Where(record => Find(server.Root, record.Key) is not null), Release, cancellation);

        /// <summary>The command that frees the name of a record. Links are by id, so rights stay in force under any name.</summary>
        protected abstract CommandBuffer Release(ReplicaRecord record);
    }

    private sealed class PolicyTable : AclReplica
    {
        public override string Name => SetReplicaSource.Policies;

        internal override WatchTable Table => WatchTable.AclPolicies;

        internal override long IndexOf(StateRoot root) => root.Acl.Policies.Index;

        internal override bool IsBuiltIn(string key) => AclBuiltIn.FindPolicy(key) is not null;

        internal override IEnumerable<ReplicaRecord> Records(StateRoot root) => root.Acl.Policies.All().Select(RecordOf);

        internal override ReplicaRecord? Find(StateRoot root, string key) => root.Acl.FindPolicy(key) is { } policy ? RecordOf(policy) : null;

        internal override ChangedKeys ChangesAfter(StateRoot root) =>
            ChangesAfter(root, static each => each.Acl.Policies.ById, static policy => policy.Id);

        internal override string? KeyOf(byte[] content) => CommandOf<SetPolicy>(content).Policy.Id;

        protected override CommandBuffer Deletion(string key) => new DeletePolicy(key).Encode();

        protected override CommandBuffer Release(ReplicaRecord record) => new SetPolicy(CommandOf<SetPolicy>(record.Content).Policy with { Name = record.Key }, AclWrite.Put).Encode();

        private static ReplicaRecord RecordOf(AclPolicyRecord policy) => new(policy.Id, ContentOf(new SetPolicy(policy with { CreateIndex = 0, ModifyIndex = 0 }, AclWrite.Put)));
    }

    private sealed class RoleTable : AclReplica
    {
        public override string Name => "roles";

        internal override WatchTable Table => WatchTable.AclRoles;

        internal override long IndexOf(StateRoot root) => root.Acl.Roles.Index;

        internal override IEnumerable<ReplicaRecord> Records(StateRoot root) => root.Acl.Roles.All().Select(RecordOf);

        internal override ReplicaRecord? Find(StateRoot root, string key) => root.Acl.FindRole(key) is { } role ? RecordOf(role) : null;

        internal override ChangedKeys ChangesAfter(StateRoot root) =>
            ChangesAfter(root, static each => each.Acl.Roles.ById, static role => role.Id);

        internal override string? KeyOf(byte[] content) => CommandOf<SetRole>(content).Role.Id;

        internal override ReplicatedTable? MissingLink(StateRoot root, byte[] content) => CommandOf<SetRole>(content).Role.PolicyIds.Any(id => root.Acl.FindPolicy(id) is null) ? Policies : null;

        protected override CommandBuffer Deletion(string key) => new DeleteRole(key).Encode();

        protected override CommandBuffer Release(ReplicaRecord record) => new SetRole(CommandOf<SetRole>(record.Content).Role with { Name = record.Key }, AclWrite.Put).Encode();

        private static ReplicaRecord RecordOf(AclRole role) => new(role.Id, ContentOf(new SetRole(role with { CreateIndex = 0, ModifyIndex = 0 }, AclWrite.Put)));
    }

    /// <summary>Local tokens belong to their datacenter, and are neither sent nor deleted. Expired ones are deleted by each datacenter itself.</summary>
    private sealed class TokenTable : AclReplica
    {
        public override string Name => "tokens";

        internal override WatchTable Table => WatchTable.AclTokens;

        internal override long IndexOf(StateRoot root) => root.Acl.Tokens.Index;

        internal override bool IsBuiltIn(string key) => key == AclBuiltIn.AnonymousAccessor;

        internal override string? Refusal(Authorizer rights, StateRoot root) =>
            rights.AclWrite ? null : "failed to retrieve unredacted tokens - replication token in use does not grant acl:write";

        internal override IEnumerable<ReplicaRecord> Records(StateRoot root) => root.Acl.Tokens.All().Where(static token => !token.IsLocal).Select(RecordOf);

        internal override ReplicaRecord? Find(StateRoot root, string key) => root.Acl.FindToken(key) is { IsLocal: false } token ? RecordOf(token) : null;

        internal override ChangedKeys ChangesAfter(StateRoot root) =>
            ChangesAfter(root, static each => each.Acl.Tokens.ById, static token => token.IsLocal ? null : token.AccessorId);

        internal override string? KeyOf(byte[] content) => CommandOf<SetToken>(content).Token is { IsLocal: false } token ? token.AccessorId : null;

        internal override ReplicatedTable? MissingLink(StateRoot root, byte[] content) =>
            CommandOf<SetToken>(content).Token is var token && token.PolicyIds.Any(id => root.Acl.FindPolicy(id) is null) ? Policies : token.RoleIds.Any(id => root.Acl.FindRole(id) is null) ? Roles : null;

        protected override CommandBuffer Deletion(string key) => new DeleteTokens([key]).Encode();

        /// <summary>The name of a token is its secret, which never changes. So the primary has deleted this token, and given its accessor to a new one.</summary>
        protected override CommandBuffer Release(ReplicaRecord record) => Deletion(record.Key);

        /// <summary>A copy has no name, because the servers of its datacenter may be too old to read one.</summary>
        private static ReplicaRecord RecordOf(AclToken token) =>
            new(token.AccessorId, ContentOf(new SetToken(token with { Name = "", CreateIndex = 0, ModifyIndex = 0 }, AclWrite.Put)));
    }

    /// <summary>The primary has checked the entries together, so they are not checked again.</summary>
    private sealed class EntryTable : ReplicatedTable
    {
        private const string NotCopied = "exported-services";

        public override string Name => "config-entries";

        internal override WatchTable Table => WatchTable.ConfigEntries;

        internal override long IndexOf(StateRoot root) => root.ConfigEntries.Index;

        /// <summary>Names no entry: the caller may not know it, and the status of replication is public.</summary>
        internal override string? Refusal(Authorizer rights, StateRoot root) => !EntryAccess.ReadsAll(rights) &&
            root.ConfigEntries.All().Any(entry => entry.Kind != NotCopied && EntryAccess.MissingRead(rights, entry.Kind, entry.Name) is not null)
                ? "the replication token may not read all config entries: it needs mesh:read, and the right to read all services and their intentions" : null;

        internal override IEnumerable<ReplicaRecord> Records(StateRoot root) => root.ConfigEntries.All().Where(static entry => entry.Kind != NotCopied).Select(RecordOf);

        internal override ReplicaRecord? Find(StateRoot root, string key) =>
            key.Split('/', 2) is [var kind, var name] && root.ConfigEntries.Find(kind, name) is { Kind: not NotCopied } entry ? RecordOf(entry) : null;

        internal override ChangedKeys ChangesAfter(StateRoot root) =>
            ChangesAfter(root, static each => each.ConfigEntries.ByKey, static entry => entry.Kind == NotCopied ? null : KeyOf(entry));

        internal override string? KeyOf(byte[] content) =>
            CommandOf<SetEntry>(content).Record is var entry && entry.Kind.Equals(NotCopied, StringComparison.OrdinalIgnoreCase) ? null : KeyOf(entry);

        internal override async Task<IReadOnlyList<string>> DeleteAsync(IReplicaHost server, IReadOnlyCollection<string> keys, CancellationToken cancellation)
        {
            foreach (string key in keys)
            {
                int slash = key.IndexOf('/', StringComparison.Ordinal);
                await WriteAsync(server, checkedAt => new DeleteEntry(key[..slash], key[(slash + 1)..], checkedAt).Encode(), cancellation).ConfigureAwait(false);
            }

            return [];
        }

        internal override async Task<IReadOnlyList<Refused<ReplicaRecord>>> PutAsync(IReplicaHost server, IReadOnlyList<ReplicaRecord> records, CancellationToken cancellation)
        {
            foreach (ReplicaRecord record in records)
            {
                SetEntry sent = CommandOf<SetEntry>(record.Content);
                await WriteAsync(server, checkedAt => (sent with { CheckedAt = checkedAt }).Encode(), cancellation).ConfigureAwait(false);
            }

            return [];
        }

        /// <summary>Names ignore case: another spelling must not look like a deletion.</summary>
        private static string KeyOf(EntryRecord entry) => $"{entry.Kind}/{entry.Name.ToLowerInvariant()}";

        private static ReplicaRecord RecordOf(EntryRecord entry) => new(KeyOf(entry), ContentOf(new SetEntry(entry with { CreateIndex = 0, ModifyIndex = 0 }, CheckedAt: 0)));

        /// <summary>An entry is only written if no other has changed since it was read, so it is tried again.</summary>
        private static async Task WriteAsync(IReplicaHost server, Func<long, CommandBuffer> command, CancellationToken cancellation)
        {
            while (true)
            {
                StateRoot root = await server.ReadAsync(cancellation).ConfigureAwait(false);
                if ((await server.WriteAsync(command(root.ConfigEntries.Index), cancellation).ConfigureAwait(false)).Outcome != CommandOutcome.NotApplied)
                    return;
            }
        }
    }
}
