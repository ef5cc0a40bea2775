using Praetor.Core.Codec;

namespace Praetor.Core.State.Acl;

/// <summary>Creates an auth method, or replaces the one with its name.</summary>
public sealed record SetAuthMethod(AuthMethod Method) : IAclCommand<SetAuthMethod>
{
    public static CommandKind Kind => CommandKind.AuthMethodSet;

    public static CommandTimers Timers => new(Applied: "fsm.acl.authmethod", Operation: "upsert");

    public void Write(FieldWriter to) => Method.Write(to);

    public static SetAuthMethod Read(ref FieldReader from) => new(AuthMethod.Read(ref from));

    public CommandResult Apply(long index, StateBatch state) => state.Acl.Set(index, Method);
}

/// <summary>Deletes an auth method with its binding rules and the tokens that it has created.</summary>
public sealed record DeleteAuthMethod(string Name) : IAclCommand<DeleteAuthMethod>
{
    public static CommandKind Kind => CommandKind.AuthMethodDelete;

    public static CommandTimers Timers => new(Applied: "fsm.acl.authmethod", Operation: "delete");

    public void Write(FieldWriter to) => to.Text(Name);

    public static DeleteAuthMethod Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state) => state.Acl.DeleteAuthMethod(index, Name);
}

/// <summary>Creates or updates a binding rule.</summary>
public sealed partial record SetBindingRule([Field(2)] BindingRule Rule, [Field(1)] AclWrite Expected) : IAclCommand<SetBindingRule>
{
    public static CommandKind Kind => CommandKind.BindingRuleSet;

    public static CommandTimers Timers => new(Applied: "fsm.acl.bindingrule", Operation: "upsert");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetBindingRule Read(ref FieldReader from);

    private static AclWrite ExpectedOfRead(ref FieldReader from) => AclWrites.Read(ref from);

    public CommandResult Apply(long index, StateBatch state) => state.Acl.Set(index, Rule, Expected);
}

/// <summary>Deletes a binding rule.</summary>
public sealed record DeleteBindingRule(string Id) : IAclCommand<DeleteBindingRule>
{
    public static CommandKind Kind => CommandKind.BindingRuleDelete;

    public static CommandTimers Timers => new(Applied: "fsm.acl.bindingrule", Operation: "delete");

    public void Write(FieldWriter to) => to.Text(Id);

    public static DeleteBindingRule Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state) => state.Acl.DeleteBindingRule(index, Id);
}
