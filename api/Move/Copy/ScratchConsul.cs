using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Processes;
using Praetor.Storage;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Move.Copy;

/// <summary>Runs Consul's program apart from its cluster, in a private directory that disposal deletes.</summary>
internal sealed class ScratchConsul : IAsyncDisposable
{
    /// <summary>A voter that does not exist. The Consul that replays has no vote, so it adds nothing to the log.</summary>
    private const string Peers = """[{"id": "00000000-0000-0000-0000-000000000001", "address": "127.0.0.1:0"}]""";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(5);
    private static readonly string[] s_ranges = ["virtual_ip_cidr_v4", "virtual_ip_cidr_v6"];

    private readonly string _program, _original, _data, _sockets;
    private readonly AgentConfig _config;
    private readonly TimeProvider _time;
    private readonly bool _hasBoltLog;
    private bool _hasGrpcTls;
    private HttpServer? _agent;
    private volatile string? _unanswered;

    public ScratchConsul(string program, AgentConfig config, TimeProvider time)
    {
        (_program, _config, _time) = (program, config, time);
        lock (ChildConnections.WorkingDirectory)
        {
            _original = Path.GetFullPath(Path.Join(config.Keys.Text("data_dir"), "raft"));
            _data = Path.GetFullPath(Path.Join(config.DataDirectory, "scratch"));
        }

        _hasBoltLog = File.Exists(Path.Join(_original, "raft.db"));
        if (!_hasBoltLog && !File.Exists(Path.Join(_original, "wal", "wal-meta.db")))
            throw new IOException($"{_original} holds no log that Consul has written");
        Delete(_data);
        if (OperatingSystem.IsLinux())
            Directory.CreateDirectory(_data, DurableFile.DirectoryRights);
        _sockets = ChildPlan.CanHoldSockets(_data) ? _data : Directory.CreateTempSubdirectory("praetor-move").FullName;
    }

    /// <summary>A replay needs room for the log and twice the snapshot, which is what the real server keeps.</summary>
    public void DemandRoom()
    {
        long needed = new DirectoryInfo(_original).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);
        if (new DriveInfo(_data).AvailableFreeSpace < needed)
            throw new IOException($"{_data} needs {(needed >> 20) + 1} MB of free space");
    }

    /// <summary>Takes the log and the snapshots of the real server, which must not run.</summary>
    public void CopyLog()
    {
        foreach (string file in Directory.EnumerateFiles(_original, "*", SearchOption.AllDirectories))
        {
            string name = Path.GetRelativePath(_original, file), copy = Path.Join(_data, "raft", name);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            // Consul only reads and deletes old snapshots, so a link will do.
            if (name.StartsWith("snapshots/", StringComparison.Ordinal))
                File.CreateSymbolicLink(copy, file);
            else
                File.Copy(file, copy);
        }
    }

    /// <summary>Plays the real agent, which the state machine of Consul 1.22 asks for its address.</summary>
    public void AnswerWith(ReadOnlyMemory<byte> self)
    {
        ValueTask AnswerAsync(ApiRequest request)
        {
            if (request is { Method: "GET", EncodedPath: "/v1/agent/self" })
                return request.SendAsync(200, ContentTypes.Json, self);
            _unanswered = $"{request.Method} {request.EncodedPath}";
            return request.RespondStatusAsync(404);
        }

        _hasGrpcTls = self.Span.IndexOf("\"GRPCTLSPort\""u8) >= 0;
        var services = new ApiServices(null, new HttpOptions(), _time, NullLoggerFactory.Instance) { PassAll = AnswerAsync };
        _agent = new HttpServer(services, new RouteTable());
        _agent.Start([new UnixDomainSocketEndPoint(Path.Join(_sockets, "self.sock"))]);
    }

    /// <summary>Runs a new server while <paramref name="use"/> does, and kills it.</summary>
    public async Task ServeAsync(Func<ConsulApi, CancellationToken, Task> use, CancellationToken cancellation)
    {
        string http = Path.Join(_sockets, "http.sock");
        using var connections = new ChildConnections(http, writer: null, useLoops: false, _time);
        await RunAsync(http, ended => use(new ConsulApi(connections), ended), cancellation).ConfigureAwait(false);
    }

    /// <summary>Gives Consul a <c>peers.json</c>, so that it replays the log into a snapshot. Returns the directory of that.</summary>
    public async Task<string> ReplayAsync(CancellationToken cancellation)
    {
        string raft = Path.Join(_data, "raft"), snapshots = Directory.CreateDirectory(Path.Join(raft, "snapshots")).FullName;
        // Without the first file, Consul deletes the second one unread.
        await File.WriteAllTextAsync(Path.Join(raft, "peers.info"), "", cancellation).ConfigureAwait(false);
        await File.WriteAllTextAsync(Path.Join(raft, "peers.json"), Peers, cancellation).ConfigureAwait(false);
        string[] old = Directory.GetDirectories(snapshots);
        string? Made() => Directory.GetDirectories(snapshots).Except(old).FirstOrDefault(static each => Path.GetExtension(each) != ".tmp");
        await RunAsync(http: null, async ended =>
        {
            while (!ended.IsCancellationRequested && Made() is null)
                await _time.Delay(s_pause, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Made() is null)
                ended.ThrowIfCancellationRequested();
        }, cancellation).ConfigureAwait(false);
        return _unanswered is null ? Made()! : throw new IOException($"it depends on {_unanswered}, which Praetor cannot answer");
    }

    public async ValueTask DisposeAsync()
    {
        if (_agent is not null)
            await _agent.DisposeAsync().ConfigureAwait(false);
        Delete(_sockets);
        Delete(_data);
    }

    /// <summary>Without HTTP, Consul finds its gossip port taken. So it ends by itself after the replay, and answers no request.</summary>
    private async Task RunAsync(string? http, Func<CancellationToken, Task> meanwhile, CancellationToken cancellation)
    {
        using Socket gossip = Listen();
        string settings = Settings((IPEndPoint)gossip.LocalEndPoint!, http);
        if (http is not null)
            gossip.Close();
        await using ChildProcess consul = ChildProcess.Start(
            new ChildCommand([_program, "agent", "-server", "-data-dir", _data, "-datacenter", _config.Datacenter, "-hcl", settings])
            {
                Environment = [.. Emptied(), new("CONSUL_HTTP_ADDR", $"unix://{Path.Join(_sockets, "self.sock")}")],
            });
        using var output = new StreamReader(consul.Output, leaveOpen: true);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<string> printed = output.ReadToEndAsync(cancellation);
        Task work = meanwhile(ended.Token);
        bool hasEnded = await Task.WhenAny(printed, work).ConfigureAwait(false) == printed;
        consul.KillGroup();
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(printed, work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (hasEnded && !work.IsCompletedSuccessfully)
            throw new IOException($"{_program} has ended: {Reason(await printed.ConfigureAwait(false))}");
        await work.ConfigureAwait(false);
    }

    /// <summary>The variables that would lead it to the real agent, to HCP or to systemd. To Consul, an empty one is not set.</summary>
    private static IEnumerable<KeyValuePair<string, string>> Emptied() => Environment.GetEnvironmentVariables().Keys.Cast<string>()
        .Where(static name => name.Split('_') is ["CONSUL", not "LICENSE", ..] or ["HCP", ..] or ["NOTIFY", "SOCKET"])
        .Except(["CONSUL_HTTP_ADDR"]).Select(static name => KeyValuePair.Create(name, ""));

    private string Settings(IPEndPoint gossip, string? http)
    {
        using Socket free = Listen();
        // Older versions refuse the ranges, grpc_tls and raft_logstore.
        string Range(string key) => _config.Keys.Text($"connect.{key}") is [_, ..] range ? $", {key} = \"{range}\"" : "";
        return FormattableString.Invariant($$"""
            node_name = "recovery"
            bind_addr = "{{gossip.Address}}"
            ports { server = {{((IPEndPoint)free.LocalEndPoint!).Port}}, serf_lan = {{gossip.Port}}, serf_wan = -1, dns = -1
                http = {{(http is null ? -1 : 8500)}}{{(_hasGrpcTls ? ", grpc_tls = -1" : "")}} }
            {{(http is null ? "" : $"bootstrap = true, addresses {{ http = \"unix://{http}\" }}, performance {{ raft_multiplier = 1 }}")}}
            acl { enabled = true, default_policy = "deny" }
            connect { enabled = true{{string.Concat(s_ranges.Select(Range))}} }
            disable_update_check = true
            log_level = "err"
            {{(_hasBoltLog ? "" : "raft_logstore { backend = \"wal\" }")}}
            """);
    }

    private static Socket Listen()
    {
        Socket socket = BoundSocket.Open(new IPEndPoint(GoAddress.Parse(OwnAddresses.Loopback()), 0), SocketType.Stream);
        socket.Listen();
        return socket;
    }

    /// <summary>The text of a crash is not shown, because it may quote an entry of the log.</summary>
    private static string Reason(string printed) => printed.Contains("panic: ", StringComparison.Ordinal)
        ? "it has crashed. Try again while no large values are written"
        : printed.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).LastOrDefault("it has said nothing");

    private static void Delete(string directory)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }
}
