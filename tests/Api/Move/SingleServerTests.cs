using System.Formats.Tar;
using System.IO.Compression;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Api.Move.Copy;
using Praetor.Tests.Config;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>
/// The last snapshot of a killed server. A script stands in for Consul's program. A server in this process answers for it, and appends
/// the body of each request to the log.
/// </summary>
public sealed class SingleServerTests : IAsyncDisposable
{
    private const string Self = """{"Config":{"BindAddr":"fd00::7"},"DebugConfig":{"GRPCTLSPort":8503},"SecretID":"root"}""";
    private const string Ask = """curl -s --noproxy '*' --unix-socket "${CONSUL_HTTP_ADDR#unix://}" http://localhost/v1""";

    private readonly TemporaryDirectory _directory = new();
    private readonly List<string> _asked = [];
    private readonly ChildConnections _connections;
    private readonly HttpServer _consul;

    public SingleServerTests()
    {
        Directory.CreateDirectory(In("raft/snapshots/old"));
        File.WriteAllText(In("raft/snapshots/old/state.bin"), "old");
        File.WriteAllText(In("raft/raft.db"), new string('x', 200_000));
        var services = new ApiServices(null, new HttpOptions(), TimeProvider.System, NullLoggerFactory.Instance) { PassAll = AnswerAsync };
        _consul = new HttpServer(services, new RouteTable());
        _consul.Start([new UnixDomainSocketEndPoint(In("http"))]);
        _connections = new ChildConnections(In("http"), null, useLoops: false, TimeProvider.System);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _consul.DisposeAsync();
        _connections.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task The_new_snapshot_is_packed_and_the_files_of_the_server_stay()
    {
        string state = await SaveAsync("cat raft.db; echo more >>raft.db; rm -r snapshots/old");

        Assert.Equal((state, "old"), (File.ReadAllText(In("raft/raft.db")), File.ReadAllText(In("raft/snapshots/old/state.bin"))));
        Assert.Empty(Directory.GetDirectories(_directory.Path, "scratch", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task The_witness_follows_the_snapshot_so_that_it_is_replayed()
    {
        await Server("").PrepareAsync("", Cancellation);

        Assert.Equal(["/v1/agent/self", "/v1/snapshot", "/v1/txn"], _asked);
    }

    [Theory]
    [InlineData(Ask + "/agent/self", Self)]
    [InlineData("echo \"$8\"", "virtual_ip_cidr_v4 = \"10.9.0.0/16\"")]
    [InlineData("echo \"$8\"", "grpc_tls = -1")]
    public async Task The_replay_has_the_surroundings_of_the_real_server(string script, string expected) =>
        Assert.Contains(expected, await SaveAsync($"cat raft.db; {script}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("echo Starting >&2; echo the disk is full >&2; exit", "has ended: the disk is full")]
    [InlineData("echo panic: cannot apply a secret >&2; exit", "has ended: it has crashed")]
    [InlineData("head -c 200000 raft.db", "the replay has lost a transaction")]
    [InlineData("cat raft.db; " + Ask + "/agent/host", "it depends on GET /v1/agent/host")]
    public Task A_replay_that_may_lack_an_entry_gives_no_archive(string script, string reason) => FailsAsync(SaveAsync(script), reason);

    [Fact]
    public Task A_program_that_replays_all_passes_the_trial() => Server($"cat {In("raft/raft.db")}").TryAsync("", Cancellation);

    [Fact]
    public Task A_program_that_drops_one_kind_of_entry_fails_the_trial() =>
        FailsAsync(Server($"grep -v service-defaults {In("raft/raft.db")}").TryAsync("", Cancellation), "has lost a config entry");

    [Fact]
    public async Task A_program_that_hangs_in_its_replay_fails_the_trial()
    {
        var time = new ManualTime();
        Task trial = Server($"touch {In("hangs")}; tail -f /dev/null", time).TryAsync("", Cancellation);
        for (; !trial.IsCompleted && !File.Exists(In("hangs")); await Task.Delay(10, Cancellation))
            time.Advance(TimeSpan.FromMilliseconds(5));

        time.Advance(TimeSpan.FromSeconds(30));

        await FailsAsync(trial, "hangs in a trial with an empty state. Mend that, or add two servers");
    }

    [Fact]
    public Task A_directory_without_a_log_of_Consul_fails_the_trial()
    {
        File.Delete(In("raft/raft.db"));

        return FailsAsync(Server("").TryAsync("", Cancellation), "no log that Consul has written");
    }

    private static async Task FailsAsync(Task work, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<IOException>(() => work)).Message, StringComparison.Ordinal);

    private string In(string name) => Path.Join(_directory.Path, name);

    private async ValueTask AnswerAsync(ApiRequest request)
    {
        _asked.Add(request.EncodedPath.ToString());
        using var body = new StreamReader(request.BodyReader.AsStream(leaveOpen: true));
        await File.AppendAllTextAsync(In("raft/raft.db"), await body.ReadToEndAsync() + "\n");
        await request.SendAsync(200, null, Encoding.UTF8.GetBytes(Self));
    }

    /// <summary>What the script prints becomes the state of the new snapshot.</summary>
    private SingleServer Server(string replay, TimeProvider? time = null)
    {
        File.WriteAllText(In("consul"), $$"""
            #!/bin/sh -e
            if test -s "$4/raft/peers.json"; then
                cd "$4/raft"; mkdir snapshots/new.tmp; touch snapshots/new.tmp/meta.json
                { {{replay}}; } >snapshots/new.tmp/state.bin; mv snapshots/new.tmp snapshots/new
            else
                ln -s {{In("http")}} "$(dirname "${CONSUL_HTTP_ADDR#unix://}")/http.sock"
            fi
            exec tail -f /dev/null
            """);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(In("consul"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        string settings = $$"""data_dir = "{{_directory.Path}}" connect { virtual_ip_cidr_v4 = "10.9.0.0/16" }""";
        ConfigLoad load = ConfigLoader.Load(new ConfigInput { Fragments = [settings] }, ConfigHarness.Host);
        return new SingleServer(In("consul"), load.Config!, new ConsulApi(_connections), time ?? TimeProvider.System);
    }

    private async Task<string> SaveAsync(string replay)
    {
        SingleServer server = Server(replay);
        using var archive = new MemoryStream();
        await server.PrepareAsync("", Cancellation);
        await server.SaveAsync(archive, Cancellation);
        archive.Position = 0;
        await using var gzip = new GZipStream(archive, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(gzip, _directory.Path, overwriteFiles: false, Cancellation);
        return await File.ReadAllTextAsync(In("state.bin"), Cancellation);
    }
}
