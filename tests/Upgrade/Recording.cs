using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using Praetor.Tests.Executable;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Upgrade;

/// <summary>What record.py has packed of a release, unpacked into a directory of its own.</summary>
internal sealed class Recording : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly JsonElement _facts;

    public Recording(string release)
    {
        using var packed = new GZipStream(File.OpenRead(Path.Combine(Folder, $"{release}.tar.gz")), CompressionMode.Decompress);
        using var entries = new TarReader(packed);
        while (entries.GetNextEntry() is PaxTarEntry entry)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(PathOf(entry.Name))!);
            using FileStream file = File.Create(PathOf(entry.Name));
            entry.DataStream?.CopyTo(file);
            file.SetLength(long.Parse(entry.ExtendedAttributes["PRAETOR.length"], CultureInfo.InvariantCulture));
        }

        _facts = JsonSerializer.Deserialize<JsonElement>(File.ReadAllBytes(PathOf("recording.json")));
    }

    /// <summary>The name of the newest recording, which must have every kind of object.</summary>
    public static string Previous => File.ReadAllText(Path.Combine(Folder, "previous-release"))[..8];

    /// <summary>The management token.</summary>
    public string Token => _facts.GetProperty(nameof(Token)).GetString()!;

    /// <summary>The header with that token.</summary>
    public string Management => $"X-Consul-Token: {Token}";

    /// <summary>Kinds of objects that need a higher level are newer than the release.</summary>
    public int FeatureLevel => _facts.GetProperty(nameof(FeatureLevel)).GetInt32();

    private static string Folder => Path.Combine(Repository.Top(), "tests", "Upgrade");

    public void Dispose() => _files.Dispose();

    public string PathOf(params string[] names) => Path.Combine([_files.Path, .. names]);

    /// <summary>What an agent of the release has answered, by path below /v1/.</summary>
    public IEnumerable<JsonProperty> AnswersOf(string agent) => Fact(agent, "Answers").EnumerateObject();

    /// <summary>
    /// Starts this release with the settings of an agent, on its data or in another directory. The clock goes on from the end of the
    /// recording, so tokens and certificates are as valid as they were then.
    /// </summary>
    public async Task<HostedAgent> StartAsync(string agent, string? directory = null, string more = "")
    {
        (string address, string data) = (Loopback.FreshAddress(), PathOf(directory ?? agent));
        JsonElement settings = Fact(agent, "Settings");
        string place = $"bind_addr = \"{address}\", client_addr = \"{address}\", data_dir = \"{data}\"\n{more}";
        var clock = new ShiftedClock(DateTimeOffset.FromUnixTimeSeconds(_facts.GetProperty("Time").GetInt64() + 1) - DateTimeOffset.UtcNow);
        bool isServer = settings.TryGetProperty("server", out _);
        HostedAgent started = await HostedAgent.StartAsync(
            clock, agent, address, isServer, [settings.GetRawText().Replace("$DATA", data, StringComparison.Ordinal), place]);
        if (isServer)
            await started.UntilAsync(async () => (await started.SendAsync("PUT", "/v1/kv/new", "x", Management)).Status == 200, "a write");
        return started;
    }

    private JsonElement Fact(string agent, string name) => _facts.GetProperty("Agents").GetProperty(agent).GetProperty(name);

    private sealed class ShiftedClock(TimeSpan shift) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + shift;
    }
}
