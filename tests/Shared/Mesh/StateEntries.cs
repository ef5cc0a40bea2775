using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Tests.State;

namespace Praetor.Tests.Mesh;

/// <summary>Config entries in a state of tests.</summary>
internal static class StateEntries
{
    /// <summary>Writes an entry. It is not validated.</summary>
    public static CommandResult Write(this StateHarness state, string document) =>
        state.Apply(new SetEntry(EntryRecord.Of(TestEntries.Read(document)), state.Root.ConfigEntries.Index).Encode());
}
