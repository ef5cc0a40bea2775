using Praetor.Core.Codec;

namespace Praetor.Core.State.Acl;

/// <summary>Access control in snapshots. Without access control there are no such records.</summary>
internal sealed class AclSnapshot : ISnapshotTable
{
    public string Name => "acl";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.AclToken, static (ref from, state) => state.Acl.Restore(AclToken.Read(ref from)), "ACLToken"),
        new(SnapshotTag.AclPolicy, static (ref from, state) => state.Acl.Restore(AclPolicyRecord.Read(ref from)), "ACLPolicy"),
        new(SnapshotTag.AclRole, static (ref from, state) => state.Acl.Restore(AclRole.Read(ref from)), "ACLRole"),
        new(SnapshotTag.AuthMethod, static (ref from, state) => state.Acl.Restore(AuthMethod.Read(ref from)), "ACLAuthMethod"),
        new(SnapshotTag.BindingRule, static (ref from, state) => state.Acl.Restore(BindingRule.Read(ref from)), "ACLBindingRule"),
        new(SnapshotTag.NamedAclToken, static (ref from, state) => state.Acl.Restore(AclToken.Read(ref from)),
            "ACLToken"),
        new(SnapshotTag.NamingAuthMethod, static (ref from, state) => state.Acl.Restore(AuthMethod.Read(ref from)),
            "ACLAuthMethod"),
        new(SnapshotTag.AclIndexes, static (ref from, state) =>
            state.Acl.RestoreIndexes(from.Index(), from.Index(), from.Index(), from.Index(), from.Index(), from.Index())),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        AclTables acl = root.Acl;
        if (acl.IsUntouched)
            return;
        foreach (AclToken token in acl.Tokens.All())
            token.Write(to.Begin(token.Name.Length > 0 ? SnapshotTag.NamedAclToken : SnapshotTag.AclToken));
        Write(acl.Policies, SnapshotTag.AclPolicy, to);
        Write(acl.Roles, SnapshotTag.AclRole, to);
        foreach (AuthMethod method in acl.AuthMethods.All())
            method.Write(to.Begin(method.TokenNameFormat.Length > 0 ? SnapshotTag.NamingAuthMethod : SnapshotTag.AuthMethod));
        Write(acl.BindingRules, SnapshotTag.BindingRule, to);
        FieldWriter indexes = to.Begin(SnapshotTag.AclIndexes);
        foreach (long index in (ReadOnlySpan<long>)[acl.Tokens.Index, acl.Policies.Index, acl.Roles.Index, acl.AuthMethods.Index, acl.BindingRules.Index, acl.BootstrapIndex])
            indexes.Int(index);
    }

    private static void Write<T>(AclTable<T> table, SnapshotTag tag, SnapshotWriter to) where T : class, IAclRecord<T>
    {
        foreach (T record in table.All())
            record.Write(to.Begin(tag));
    }
}
