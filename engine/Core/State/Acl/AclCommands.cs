using Praetor.Core.Codec;

namespace Praetor.Core.State.Acl;

/// <summary>Creates the first management token.</summary>
/// <param name="Token">The token.</param>
/// <param name="ResetIndex">Index of the last bootstrap, which permits another one; otherwise 0.</param>
public sealed partial record BootstrapAcl([Field(1)] AclToken Token, [Field(2)] long ResetIndex) : ICommand<BootstrapAcl>
{
    public static CommandKind Kind => CommandKind.AclBootstrap;

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial BootstrapAcl Read(ref FieldReader from);

    public CommandResult Apply(long index, StateBatch state) => state.Acl.Bootstrap(index, Token, ResetIndex);
}

/// <summary>Creates or updates a token. In an update, CreateTime is the time of the request: a token that had expired by then is not found.</summary>
public sealed partial record SetToken([Field(2)] AclToken Token, [Field(1)] AclWrite Expected) : IAclCommand<SetToken>
{
    public static CommandKind Kind => CommandKind.AclTokenSet;

    public static CommandTimers Timers => new("acl.token.upsert", "fsm.acl.token", "upsert");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetToken Read(ref FieldReader from);

    private static AclWrite ExpectedOfRead(ref FieldReader from) => AclWrites.Read(ref from);

    public CommandResult Apply(long index, StateBatch state) => state.Acl.Set(index, Token, Expected);
}

/// <summary>Deletes tokens by accessor. The leader deletes many expired tokens at once.</summary>
public sealed record DeleteTokens(IReadOnlyList<string> AccessorIds) : IAclCommand<DeleteTokens>
{
    public static CommandKind Kind => CommandKind.AclTokensDelete;

    public static CommandTimers Timers => new("acl.token.delete", "fsm.acl.token", "delete");

    public void Write(FieldWriter to) => to.TextList(AccessorIds);

    public static DeleteTokens Read(ref FieldReader from) => new(from.TextList() ?? []);

    public CommandResult Apply(long index, StateBatch state) => state.Acl.DeleteTokens(index, AccessorIds);
}

/// <summary>Creates or updates a policy.</summary>
public sealed partial record SetPolicy([Field(2)] AclPolicyRecord Policy, [Field(1)] AclWrite Expected) : IAclCommand<SetPolicy>
{
    public static CommandKind Kind => CommandKind.AclPolicySet;

    public static CommandTimers Timers => new("acl.policy.upsert", "fsm.acl.policy", "upsert");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetPolicy Read(ref FieldReader from);

    private static AclWrite ExpectedOfRead(ref FieldReader from) => AclWrites.Read(ref from);

    public CommandResult Apply(long index, StateBatch state) => state.Acl.Set(index, Policy, Expected);
}

/// <summary>Deletes a policy.</summary>
public sealed record DeletePolicy(string Id) : IAclCommand<DeletePolicy>
{
    public static CommandKind Kind => CommandKind.AclPolicyDelete;

    public static CommandTimers Timers => new("acl.policy.delete", "fsm.acl.policy", "delete");

    public void Write(FieldWriter to) => to.Text(Id);

    public static DeletePolicy Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state) => state.Acl.DeletePolicy(index, Id);
}

/// <summary>Creates or updates a role.</summary>
public sealed partial record SetRole([Field(2)] AclRole Role, [Field(1)] AclWrite Expected) : IAclCommand<SetRole>
{
    public static CommandKind Kind => CommandKind.AclRoleSet;

    public static CommandTimers Timers => new("acl.role.upsert", "fsm.acl.role", "upsert");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetRole Read(ref FieldReader from);

    private static AclWrite ExpectedOfRead(ref FieldReader from) => AclWrites.Read(ref from);

    public CommandResult Apply(long index, StateBatch state) => state.Acl.Set(index, Role, Expected);
}

/// <summary>Deletes a role.</summary>
public sealed record DeleteRole(string Id) : IAclCommand<DeleteRole>
{
    public static CommandKind Kind => CommandKind.AclRoleDelete;

    public static CommandTimers Timers => new("acl.role.delete", "fsm.acl.role", "delete");

    public void Write(FieldWriter to) => to.Text(Id);

    public static DeleteRole Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state) => state.Acl.DeleteRole(index, Id);
}
