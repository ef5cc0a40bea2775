using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// A read whose wait is interrupted when the caller's token, or one of its roles or policies, is written or deleted (acl 7). A write of
/// another token, such as a login, does not wake it.
/// </summary>
internal sealed class TokenBoundRead : WatchableQuery
{
    private readonly WatchableQuery _read;
    private readonly AclToken _token;
    private readonly (long Policies, long Roles) _tableIndexes;
    private readonly long _linksVersion;

    private TokenBoundRead(WatchableQuery read, AclToken token, AclTables tables)
    {
        _read = read;
        _token = token;
        _tableIndexes = (tables.Policies.Index, tables.Roles.Index);
        _linksVersion = LinksVersionIn(tables);
    }

    public override WatchTopic Topic => _read.Topic;

    /// <summary>Returns the read itself for a token that only the primary datacenter has: no write here tells of its changes.</summary>
    /// <param name="read">The read.</param>
    /// <param name="caller">Who waits.</param>
    /// <param name="tables">The tables when the wait begins. They are not kept.</param>
    public static WatchableQuery Of(WatchableQuery read, Caller caller, AclTables tables) =>
        tables.FindToken(caller.AccessorId) is { } token ? new TokenBoundRead(read, token, tables) : read;

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root)
    {
        List<WatchTopic> topics = [.. _read.FurtherTopics(root), WatchTopic.Named(WatchKind.Token, _token.AccessorId)];
        if (_token.PolicyIds.Count + _token.RoleIds.Count > 0)
            topics.Add(WatchTopic.Table(WatchTable.AclPolicies));
        if (_token.RoleIds.Count > 0)
            topics.Add(WatchTopic.Table(WatchTable.AclRoles));
        return topics;
    }

    public override object? TopicsVersion(StateRoot root) => _read.TopicsVersion(root);

    public override bool IsQuick(StateRoot root) => _read.IsQuick(root);

    public override ValueTask<ulong?> SeenAsync(StateRoot root, ApiRequest request) => _read.SeenAsync(root, request);

    /// <summary>Beyond every index once the wait has to end.</summary>
    public override long IndexOf(StateRoot root) => HasChanged(root.Acl) ? long.MaxValue : _read.IndexOf(root);

    public override object? ContentOf(StateRoot root) => _read.ContentOf(root) is { } content && !HasChanged(root.Acl) ? content : null;

    /// <summary>True if the token, or one of its roles or policies, was written or deleted since the wait began.</summary>
    public bool HasChanged(AclTables tables) => tables.FindToken(_token.AccessorId)?.ModifyIndex != _token.ModifyIndex
        || ((tables.Policies.Index, tables.Roles.Index) != _tableIndexes && LinksVersionIn(tables) != _linksVersion);

    /// <summary>Returns a hash of the indexes of the token's roles and of all its policies.</summary>
    private long LinksVersionIn(AclTables tables)
    {
        const int Factor = 1_000_003;
        long version = 0;
        foreach (AclRole role in tables.RolesOf(_token))
            version = unchecked((version * Factor) + role.ModifyIndex);
        foreach (string id in tables.RolesOf(_token).SelectMany(static role => role.PolicyIds).Concat(_token.PolicyIds))
            version = unchecked((version * Factor) + (tables.FindPolicy(id)?.ModifyIndex ?? 0));
        return version;
    }
}
