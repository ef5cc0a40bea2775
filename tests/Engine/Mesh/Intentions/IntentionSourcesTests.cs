using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Storage.Heap;
using Praetor.Tests.State;

namespace Praetor.Tests.Mesh.Intentions;

/// <summary>The index of intentions by their source.</summary>
public sealed class IntentionSourcesTests
{
    private readonly StateHarness _state = new();

    public IntentionSourcesTests()
    {
        Write("db", """{"Name":"web","Action":"allow"},{"Name":"Web","Action":"deny"},{"Name":"*","Action":"deny"}""");
        Write("pay", """{"Name":"web","Action":"allow"},{"Name":"shop","Peer":"east","Action":"allow"}""");
    }

    [Theory]
    [InlineData("web", true, "db pay")]
    [InlineData("web", false, "")]
    [InlineData("we", true, "")]
    [InlineData("Web", false, "db")]
    [InlineData("*", false, "db")]
    [InlineData("shop", true, "")]
    public void Destinations_are_found_by_the_exact_local_source_also_after_a_restart(string source, bool passes, string expected)
    {
        var restarted = StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap());

        Assert.Equal(expected, string.Join(' ', _state.Root.ConfigEntries.Sources.Of(source, passes)));
        Assert.Equal(expected, string.Join(' ', restarted.Root.ConfigEntries.Sources.Of(source, passes)));
    }

    [Fact]
    public void A_write_wakes_only_the_sources_whose_decision_it_changes()
    {
        Write("db", """{"Name":"web","Action":"allow","Description":"new"},{"Name":"*","Action":"allow"},{"Name":"job","Action":"deny"}""");

        Assert.Equal(
            ["allow/*", "deny/*", "deny/job", "deny/web"],
            _state.Changes.Names.Where(static each => each.Kind == WatchKind.IntentionSource).Select(static each => each.Name)
                .Order(StringComparer.Ordinal));
        IntentionSources sources = _state.Root.ConfigEntries.Sources;
        Assert.Equal((true, true, null), (sources.Passes("web", "DB"), sources.Passes("*", "db"), sources.Passes("Web", "db")));
    }

    [Fact]
    public void A_deleted_entry_leaves_the_index()
    {
        _state.Apply(new DeleteEntry("service-intentions", "DB", _state.Root.ConfigEntries.Index).Encode());

        Assert.Equal(["pay"], _state.Root.ConfigEntries.Sources.Of("web", passes: true));
        Assert.Equal(1, _state.Root.ConfigEntries.Sources.Destinations.Count);
    }

    private void Write(string destination, string sources) =>
        _state.Write($$"""{"Kind":"service-intentions","Name":"{{destination}}","Sources":[{{sources}}]}""");
}
