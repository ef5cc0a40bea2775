using System.Buffers;
using Praetor.Api.Cli.Agent;
using Praetor.Api.Config;
using Praetor.Core.Json;

namespace Praetor.Tests.Config;

/// <summary>No file crashes a reader: it gives a configuration or an error.</summary>
public class OddSettingsTests
{
    [Slow]
    [Fact]
    public Task No_value_of_any_key_crashes_the_readers() =>
        AssertNoCrashAsync(OddSettings.Keys.SelectMany(static key => OddSettings.Values.Select(value => OddSettings.Json((key, value)))));

    [Slow]
    [Theory]
    [InlineData(1)]
    public Task No_values_of_neighbouring_keys_crash_the_readers_of_a_server(int seed)
    {
        var random = new Random(seed);
        (string[], string) Near(int at) =>
            (OddSettings.Keys[(at + random.Next(12)) % OddSettings.Keys.Length], random.GetItems(OddSettings.Values, 1)[0]);
        return AssertNoCrashAsync(Enumerable.Range(0, 5000).Select(_ => random.Next(OddSettings.Keys.Length))
            .Select(at => OddSettings.Json((["server"], "true"), Near(at), Near(at))));
    }

    [Theory]
    [InlineData("serf_lan")]
    [InlineData("server")]
    public void A_port_that_is_too_large_is_named(string name) => Assert.Contains(
        $"ports.{name}: invalid port: 70000", ConfigHarness.Error($"ports {{ {name} = 70000 }}"), StringComparison.Ordinal);

    private static async Task AssertNoCrashAsync(IEnumerable<string> files)
    {
        // One example for each place.
        Dictionary<string, string> crashes = [];
        foreach (string file in files)
        {
            if (await Record.ExceptionAsync(() => ReadAsync(file)) is { } crash)
                crashes.TryAdd(crash.StackTrace!, $"{file}: {crash}");
        }

        Assert.True(crashes.Count == 0, string.Join("\n\n", crashes.Values));
    }

    private static async Task ReadAsync(string file)
    {
        if (ConfigHarness.Load(file).Config is not { } config || await StartRehearsal.RunAsync(config, []) is not null)
            return;
        var json = new GoJsonWriter();
        json.Reset(new ArrayBufferWriter<byte>(), pretty: false);
        DebugConfig.Write(config, json);
    }
}
