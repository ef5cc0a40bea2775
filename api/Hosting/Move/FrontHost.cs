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
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Processes;
using Praetor.Storage;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Move;

/// <summary>The listeners of an agent that runs in front of Consul (cli 7.5). They stay open when Praetor takes over.</summary>
/// <param name="setup">The settings of the listeners.</param>
/// <param name="program">Consul's program.</param>
/// <param name="startConsul">Starts it with these last arguments.</param>
internal sealed class FrontHost(AgentSetup setup, string program, Func<string[], TiedProcess> startConsul) : IAsyncDisposable
{
    private const string OwnFolder = OwnDirectory.OfMove;

    private static readonly TimeSpan s_contactTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_probeInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_leaderInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_leaderLimit = TimeSpan.FromSeconds(45);

    private readonly AgentContext _context = new(setup);
    private ChildPlan _plan = null!;
    private HostCheck _check = null!;
    private ChildDns? _dns;
    private volatile bool _isSwitched;
    private HttpServer? _http;
    private TlsContext? _tls;

    public string Program => program;

    /// <summary>Loads the whole configuration from today's files.</summary>
    public required Func<ConfigLoad> LoadAll { get; init; }

    /// <summary>Returns what Consul's program has against today's files, or null. It may use the folder that it is given.</summary>
    public required Func<string, CancellationToken, Task<string?>> Validate { get; init; }

    public ConsulChild Child { get; private set; } = null!;

    public ChildRestart Restart { get; private set; } = null!;

    public ConsulApi Consul { get; private set; } = null!;

    public Hold Hold { get; private set; } = null!;

    /// <summary>When one of Praetor's servers has last answered.</summary>
    public long HeardAt { get; set; }

    public InertAgent Agent { get; private set; } = null!;

    /// <summary>The listeners with TLS that stay with Consul until it ends.</summary>
    public IReadOnlyList<ListenAddress> HttpsOfConsul => _plan.LeavesHttps ? _context.Config.Addresses.Https : [];

    /// <summary>Binds the public addresses. Requests wait a moment for Consul, which the caller starts.</summary>
    /// <exception cref="AgentStartException">An address, a certificate or the data directory cannot be used.</exception>
    public void Start()
    {
        AgentConfig config = _context.Config;
        string directory = OpenDirectory(config.Keys.Text("data_dir"));
        List<(Socket Udp, Socket Tcp)> dns = BindDns(config);
        dns.ForEach(bound => _ = (_context.Keep(bound.Udp), _context.Keep(bound.Tcp)));
        ReservedPort ofChild = _context.Keep(ReservedPort.Draw(GoAddress.Parse(OwnAddresses.Loopback()), Random.Shared));
        _plan = new ChildPlan(config, directory, ofChild.Place);
        string data = config.Keys.Text("data_dir") is [_, ..] given ? Path.GetFullPath(given) : directory;
        var standIns = new CheckStandIns(data, Path.Join(data, OwnFolder));
        standIns.Withdraw();
        Restart = _context.Keep(new ChildRestart(this, standIns, _context.Time, _context.Log));
        _check = new HostCheck(this, data, _context.Time, _context.Log);
        ListenHttp(config);
        string[] noticed = config.AutoReload ? [] : NoticeLoads(Path.Join(data, OwnFolder, "loads"));
        Child = _context.Keep(new ConsulChild(further => startConsul([.. _plan.Overrides(), .. noticed, .. further])));
        if (dns.Count > 0)
            ListenDns(config, dns);
        if (_plan.LeavesHttps)
            MoveLog.HttpsStays(_context.Log);
        _context.Duties.Loop("health of Consul", WatchChildAsync);
        new AutoReload(_context).Start(
            _ => Task.FromResult(Reload(config => AutoReload.WithoutSecurityChanges(_context, config), ReloadCause.Automatic)));
    }

    /// <inheritdoc cref="HostCheck.RunAsync"/>
    public Task<List<Objection>> CheckAsync(string token, CancellationToken cancellation) => _check.RunAsync(token, cancellation);

    /// <summary>Gives DNS to Praetor, lets Consul answer the writes that it has got, and kills it.</summary>
    public async Task EndConsulAsync()
    {
        _isSwitched = true;
        _dns?.IsSwitched = true;
        Hold.Set(HoldKind.All);
        await Hold.DrainAsync().ConfigureAwait(false);
        await Child.KillAsync().ConfigureAwait(false);
        Agent.FollowStoredTokens();
    }

    /// <summary>Gives new connections, and the requests of the open ones, to Praetor's agent.</summary>
    public void Release(AgentContext agent, HttpServer http)
    {
        Agent.Detach(hasFailed: false);
        _dns?.Praetor?.Reload(DnsApi.OptionsOf(agent));
        if (!ReferenceEquals(agent.Current, agent.Config))
            agent.Duties.Track("reload", agent.TellPartsAsync());
        agent.OnReload(config => _tls?.Reload(AgentCertificates.HttpsSettings(config)));
        _http!.Successor = http;
        Hold.Release(http.AdoptAsync);
        MoveLog.TookOver(_context.Log);
    }

    /// <summary>Loads the certificate, the limit of connections and the log level again. Returns null or the error.</summary>
    public string? Reload() => Reload(static config => config, ReloadCause.Passed);

    public async Task<bool> AnswersAsync() => await ProbeAsync("/").ConfigureAwait(false) is not null;

    /// <summary>Waits for a limited time until Consul knows a leader.</summary>
    public async Task AwaitLeaderAsync(CancellationToken stopping)
    {
        TimeProvider time = _context.Time;
        for (long begun = time.GetTimestamp(); time.GetElapsedTime(begun) < s_leaderLimit && !_isSwitched;)
        {
            if (await ProbeAsync("/v1/status/leader").ConfigureAwait(false) is { Text: ['"', not '"', ..] })
                break;
            await time.Delay(s_leaderInterval, stopping).ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_http is not null)
            await HttpApi.StopAsync(_http, _context.Time).ConfigureAwait(false);
        await _context.StopAsync().ConfigureAwait(false);
    }

    /// <summary>A host that is cut off must not answer from what it remembers of the copy, where Consul would fail.</summary>
    private bool HoldsInContact() => Hold.IsHolding && _context.Time.GetElapsedTime(HeardAt) < s_contactTime;

    /// <summary>Returns the directory for Consul's sockets, which no other user can enter.</summary>
    private string OpenDirectory(string data)
    {
        string own = data.Length == 0 ? "" : Path.GetFullPath(Path.Join(data, OwnFolder));
        if (own.Length > 0)
            _context.Keep(DataLock.Take(own));
        return own.Length > 0 && ChildPlan.CanHoldSockets(own) && TryMakePrivate(own) ? own : _context.Keep(new Temporary()).Path;
    }

    private bool TryMakePrivate(string directory)
    {
        try
        {
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(directory, DurableFile.DirectoryRights);
            return true;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            HostLog.RightsNotNarrowed(_context.Log, directory, refused.Message);
            return false;
        }
    }

    /// <summary>Returns the arguments with which Consul's reloads are followed although they do not pass the front.</summary>
    private string[] NoticeLoads(string folder)
    {
        try
        {
            var notice = new LoadNotice(folder, _context.Time, () => Reload(static config => config, ReloadCause.Noticed));
            return Array.ConvertAll(_context.Keep(notice).Paths, static path => $"-config-file={path}");
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            HostLog.ConfigWarning(_context.Log, $"only reloads that pass Praetor are followed, such as its SIGHUP: {refused.Message}");
            return [];
        }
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
        _dns = _context.Keep(new ChildDns(_plan.Dns, zone, _context.Time) { IsHolding = HoldsInContact });
        var log = new RequestLog(_context.LogOf("agent.dns"), _context.Time);
        DnsListeners listeners = _context.Keep(new DnsListeners(_dns, static _ => null, _context.Time, log));
        bound.ForEach(each => listeners.Listen(each.Udp, each.Tcp));
    }

    private void ListenHttp(AgentConfig config)
    {
        _tls = _plan.Https.Count > 0 ? AgentCertificates.LoadHttps(config) : null;
        IPAddress? writer = config.Http.AllowWriteFrom is [var first, ..] ? first.BaseAddress : null;
        var connections = _context.Keep(new ChildConnections(_plan.HttpPath, writer, config.Http.UseEventLoops, _context.Time));
        var child = new ChildHttp(connections, field => _plan.PublicValue(field, _context.Current.Limits.HttpMaxConnsPerClient), Reload);
        Consul = new ConsulApi(connections);
        Agent = new InertAgent(Consul, child, () => _dns, _context.Time);
        Hold = new Hold(Agent.Tokens.TryPassAsync, _context.Time);
        HttpServer own = _context.Keep(FrontRoutes.ServerOf(_context, Agent));
        var services = new ApiServices(null, HttpApi.OptionsOf(config), _context.Time, _context.Loggers)
        {
            PassAll = request => !_isSwitched && FrontRoutes.Has(request) ? own.AdoptAsync(request) : Hold.AnswerAsync(request),
            DefaultToken = () => Agent.DefaultToken,
        };
        _http = new HttpServer(services, new RouteTable());
        HttpApi.Listen(_context, _http, config.Addresses.Http, _plan.Https, _tls);
    }

    private string? Reload(Func<AgentConfig, AgentConfig> restrict, ReloadCause cause)
    {
        Action? forgetTokens = cause == ReloadCause.Noticed && Restart.IsUnderWay ? null : Agent.Tokens.Forgetting();
        lock (ChildConnections.WorkingDirectory)
        {
            ConfigLoad all = LoadAll();
            if (cause == ReloadCause.Noticed && (all.Config is null || _isSwitched))
                return all.Error;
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
            _context.Duties.Track("reload", _context.ApplyAsync(config));
            Agent.Reload(all, cause, forgetTokens);
            return null;
        }
    }

    /// <summary>Reports readiness as an ordinary agent does, and then logs when Consul hangs.</summary>
    private async Task WatchChildAsync(CancellationToken stopping)
    {
        TimeProvider time = _context.Time;
        await AwaitLeaderAsync(stopping).ConfigureAwait(false);
        _context.Setup.Joined();
        for (bool wasAlive = true; !_isSwitched; await time.Delay(s_probeInterval, stopping).ConfigureAwait(false))
        {
            Agent.FollowStoredTokens();
            bool isAlive = await AnswersAsync().ConfigureAwait(false) || Hold.IsHolding || _isSwitched;
            stopping.ThrowIfCancellationRequested();
            if (!isAlive)
                MoveLog.Silent(_context.Log, _plan.HttpPath);
            else if (!wasAlive)
                MoveLog.AnswersAgain(_context.Log);
            wasAlive = isAlive;
        }
    }

    /// <summary>Returns null without an answer.</summary>
    private async Task<DatacenterAnswer?> ProbeAsync(string path)
    {
        using var limit = _context.Time.Deadline(s_probeInterval);
        try
        {
            return await Consul.AskAsync(new DatacenterRequest("GET", path), limit.Token).ConfigureAwait(false);
        }
        catch (Exception silent) when (silent is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private sealed class Temporary : IDisposable
    {
        public string Path { get; } = Directory.CreateTempSubdirectory(OwnFolder).FullName;

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
