using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Autopilot;

/// <summary>
/// Replaces the autopilot settings. With <paramref name="CasIndex"/>, only if it equals their ModifyIndex (0: not set yet).
/// </summary>
public sealed partial record SetAutopilot([Field(2)] AutopilotConfig Wanted, [Field(1)] long? CasIndex) : IClientCommand<SetAutopilot>
{
    public static CommandKind Kind => CommandKind.AutopilotSet;

    public static CommandTimers Timers => new(Applied: "fsm.autopilot");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetAutopilot Read(ref FieldReader from);

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.Missing(new AclRight(AclResource.Operator, AclLevel.Write));

    public CommandResult Apply(long index, StateBatch state)
    {
        AutopilotConfig? before = state.Root.Autopilot;
        if (CasIndex is { } expected && expected != (before?.ModifyIndex ?? 0))
            return new CommandResult(index, CommandOutcome.NotApplied);
        state.Root = state.Root with { Autopilot = Wanted with { CreateIndex = before?.CreateIndex ?? index, ModifyIndex = index } };
        return new CommandResult(index, CommandOutcome.Applied);
    }
}
