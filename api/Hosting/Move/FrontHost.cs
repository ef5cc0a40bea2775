using System.Net;
using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Hosting.Data;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Storage;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Move;

/// <summary>The listeners of an agent that runs in front of Consul (cli 7.5). The caller starts Consul.</summary>
internal sealed class FrontHost(AgentSetup setup) : IAsyncDisposable
{
    private const string OwnFolder = "praetor-move";

    private static readonly TimeSpan s_probeInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_leaderInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_leaderLimit = TimeSpan.FromSeconds(45);

    private readonly AgentContext _context = new(setup);
    private ChildPlan _plan = null!;
    private ChildHttp _child = null!;
    private HttpServer? _http;
    private TlsContext? _tls;

    /// <summary>Binds the public addresses, and returns where Consul is to listen. Requests wait a moment for it.</summary>
    /// <exception cref="AgentStartException">An address, a certificate or the data directory cannot be used.</exception>
    public ChildPlan Start()
    {
        AgentConfig config = _context.Config;
        string directory = OpenDirectory(config.Keys.Text("data_dir"));
        List<(Socket Udp, Socket Tcp)> dns = BindDns(config);
        dns.ForEach(bound => _ = (_context.Keep(bound.Udp), _context.Keep(bound.Tcp)));
        _plan = new ChildPlan(config, directory, FreePort());
        ListenHttp(config);
        if (dns.Count > 0)
            ListenDns(config, dns);
        if (_plan.LeavesHttps)
            MoveLog.HttpsStays(_context.Log);
        _context.RunInBackground("health of Consul", WatchChildAsync);
        new AutoReload(_context).Start((restrict, _) => Task.FromResult(Reload(restrict)));
        return _plan;
    }

    /// <summary>Loads the certificate, the limit of connections and the log level again. Returns null or the error.</summary>
    public string? Reload() => Reload(static config => config);

    public async ValueTask DisposeAsync()
    {
        if (_http is not null)
            await HttpApi.StopAsync(_http, _context.Time).ConfigureAwait(false);
        await _context.StopAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the directory for Consul's sockets, which no other user can enter.</summary>
    private string OpenDirectory(string data)
    {
        string own = data.Length == 0 ? "" : Path.GetFullPath(Path.Join(data, OwnFolder));
        if (own.Length > 0)
            _context.Keep(DataLock.Take(own));
        if (own.Length == 0 || !ChildPlan.CanHoldSockets(own))
            return _context.Keep(new Temporary()).Path;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(own, DurableFile.DirectoryRights);
        return own;
    }

    private static IPEndPoint FreePort()
    {
        (Socket udp, Socket tcp) = BoundSockets.Bind(new IPEndPoint(GoAddress.Parse(OwnAddresses.Loopback()), 0));
        using (udp)
        using (tcp)
            return (IPEndPoint)BoundSocket.PlaceOf(tcp);
    }

    private static List<(Socket Udp, Socket Tcp)> BindDns(AgentConfig config)
    {
        try
        {
            return DnsApi.Refusal(config) is { } refusal
                ? throw new AgentStartException(refusal)
                : BoundSockets.Bind([.. config.Addresses.Dns.Select(static listener => listener.EndPoint!)]);
        }
        catch (SocketException cause)
        {
            throw new AgentStartException($"error starting DNS server: {BindErrors.Explain(cause, config.Addresses.Dns)}", cause);
        }
    }

    private void ListenDns(AgentConfig config, List<(Socket Udp, Socket Tcp)> bound)
    {
        var zone = new DnsZone(config.Dns.Domain, config.Dns.AltDomain, config.Datacenter);
        ChildDns answers = _context.Keep(new ChildDns(_plan.Dns, zone, _context.Time));
        var log = new RequestLog(_context.LogOf("agent.dns"), _context.Time);
        DnsListeners listeners = _context.Keep(new DnsListeners(answers, static _ => null, _context.Time, log));
        bound.ForEach(each => listeners.Listen(each.Udp, each.Tcp));
    }

    private void ListenHttp(AgentConfig config)
    {
        _tls = _plan.Https.Count > 0 ? AgentCertificates.LoadHttps(config) : null;
        IPAddress? writer = config.Http.AllowWriteFrom is [var first, ..] ? first.BaseAddress : null;
        var connections = _context.Keep(new ChildConnections(_plan.HttpPath, writer, config.Http.UseEventLoops, _context.Time));
        _child = new ChildHttp(connections, field => _plan.PublicValue(field, _context.Current.Limits.HttpMaxConnsPerClient), Reload);
        var services = new ApiServices(null, HttpApi.OptionsOf(config), _context.Time, _context.Loggers) { PassAll = _child.PassAsync };
        _http = new HttpServer(services, new RouteTable());
        HttpApi.Listen(_context, _http, _plan.Https, _tls);
    }

    private string? Reload(Func<AgentConfig, AgentConfig> restrict)
    {
        lock (ChildConnections.WorkingDirectory)
        {
            ConfigLoad load = _context.Setup.Load();
            if (load.Config is null)
                return load.Error;
            AgentConfig config = restrict(load.Config);
            try
            {
                _tls?.Reload(AgentCertificates.HttpsSettings(config));
            }
            catch (TlsSettingsException unusable)
            {
                return unusable.Message;
            }

            _context.Setup.SetLogLevel(config.Log.Level);
            _context.ApplyAsync(config).Detach("reload");
            return null;
        }
    }

    /// <summary>Reports readiness as an ordinary agent does, and then logs when Consul hangs.</summary>
    private async Task WatchChildAsync(CancellationToken stopping)
    {
        TimeProvider time = _context.Time;
        for (long begun = time.GetTimestamp(); time.GetElapsedTime(begun) < s_leaderLimit;)
        {
            if (await ProbeAsync(_child.HasLeaderAsync).ConfigureAwait(false))
                break;
            await Task.Delay(s_leaderInterval, time, stopping).ConfigureAwait(false);
        }

        _context.Setup.Joined();
        for (bool wasAlive = true; ; await Task.Delay(s_probeInterval, time, stopping).ConfigureAwait(false))
        {
            bool isAlive = await ProbeAsync(_child.IsAliveAsync).ConfigureAwait(false);
            stopping.ThrowIfCancellationRequested();
            if (!isAlive)
                MoveLog.Silent(_context.Log, _plan.HttpPath);
            else if (!wasAlive)
                MoveLog.AnswersAgain(_context.Log);
            wasAlive = isAlive;
        }
    }

    private async Task<bool> ProbeAsync(Func<CancellationToken, Task<bool>> probe)
    {
        using var limit = new CancellationTokenSource(s_probeInterval, _context.Time);
        return await probe(limit.Token).ConfigureAwait(false);
    }

    private sealed class Temporary : IDisposable
    {
        public string Path { get; } = Directory.CreateTempSubdirectory(OwnFolder).FullName;

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
