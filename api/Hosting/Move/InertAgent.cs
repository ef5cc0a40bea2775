using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Dns;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Api.Move.Rehearsal;
using Praetor.Core.Background;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Routing;

namespace Praetor.Api.Hosting.Move;

/// <summary>How a front has learned that Consul loads its files.</summary>
internal enum ReloadCause
{
    /// <summary>It has passed the request or the signal on.</summary>
    Passed,

    /// <summary>auto_reload_config is on, and a file has changed.</summary>
    Automatic,

    /// <summary>Consul has read the files, and may have refused them.</summary>
    Noticed,
}

/// <summary>
/// Praetor's own agent while Consul answers. It gets the reloads and tokens that Consul gets, and is asked about the move and its copy.
/// It may be missing, or be started again. Thread-safe.
/// </summary>
internal sealed class InertAgent(ConsulApi consul, ChildHttp http, Func<ChildDns?> dns, TimeProvider time)
{
    private static readonly TimeSpan s_filesLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_restartLimit = TimeSpan.FromSeconds(30);

    private readonly ChangeSignal _attached = new();
    private readonly Lock _gate = new();
    private volatile Parts? _parts;
    private AgentConfig? _ofConsul;
    private Task _comparing = Task.CompletedTask;

    public PassedTokens Tokens { get; } = new(consul, http);

    /// <summary>Null while the agent does not run.</summary>
    public Parts? Running => _parts;

    /// <summary>The configuration with which the first agent has started.</summary>
    public AgentConfig? First { get; private set; }

    /// <summary>Completes when the reloads so far are applied.</summary>
    public Task Reloaded { get; private set; } = Task.CompletedTask;

    /// <summary>The token of requests without one. Secret.</summary>
    public string DefaultToken => _parts?.Context.Tokens[AgentTokens.Default] ?? "";

    /// <summary>Returns why an agent could not start with a configuration, or null. Most parts start only after the switch.</summary>
    public Func<AgentConfig, Task<string?>> Refusal { get; set; } = static _ => Task.FromResult<string?>(null);

    /// <summary>Takes an agent that has opened its datacenter, and returns its DNS.</summary>
    public IDnsListener? Attach(AgentContext context, AgentCertificates certificates, IDatacenter datacenter)
    {
        RouteTable state = StateEndpoints.Of(context, datacenter.Pools);
        datacenter.ServeCopy(state, HttpApi.OptionsOf(context.Config));
        IDnsListener? names = DnsApi.Start(context, datacenter, binds: false);
        var sampler = new Sampler(datacenter.AskAsync, names, state, context.Time);
        First ??= context.Config;
        _parts = new Parts(context, certificates, datacenter, sampler);
        Tokens.GiveTo(context.Tokens);
        // This agent has read the files at another time than Consul.
        InTurn(() => (_ofConsul ??= context.Config).Keys.Root.ToString() == context.Config.Keys.Root.ToString()
            ? Task.CompletedTask
            : ApplyAsync(new ConfigLoad(_ofConsul, null, []), ReloadCause.Noticed, null));
        _attached.Raise();
        dns()?.Praetor = names;
        return names;
    }

    /// <summary>Forgets the agent, which has failed or has taken over.</summary>
    public void Detach(bool hasFailed)
    {
        _parts = null;
        Tokens.GiveTo(null);
        Sample(null);
        if (hasFailed)
            dns()?.Praetor = null;
    }

    /// <summary>Follows a reload. An unusable configuration stops the agent, unless the reload was only noticed.</summary>
    public void Reload(ConfigLoad load, ReloadCause cause, Action? forgetTokens) => InTurn(() => ApplyAsync(load, cause, forgetTokens));

    /// <summary>Takes the tokens that Consul has stored. They may have been set at a port that the front does not have.</summary>
    public void FollowStoredTokens()
    {
        lock (_gate)
        {
            Action forget = Tokens.Forgetting();
            if (_parts?.Context is not { Config.Acl.EnableTokenPersistence: true } context
                || !new MoveFiles(context.Config.Keys.Text("data_dir")).TryCopyNewTokens())
                return;
            forget();
            context.Tokens.Configure(context.Current.Acl.Tokens, context.Current.Acl.PrefersConfiguredTokens);
        }
    }

    /// <summary>Takes a request about the move to the leader. A start is asked once more if the servers form the copy anew.</summary>
    public async Task<MoveAnswer> AskAsync(MoveRequest request, CancellationToken cancellation)
    {
        Task attached = _attached.Next;
        MoveAnswer answer = await AskOnceAsync(request, cancellation).ConfigureAwait(false);
        if (request.Verb != MoveVerb.Start || answer.Status != 503)
            return answer;
        await attached.WithinAsync(s_restartLimit, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await AskOnceAsync(request, cancellation).ConfigureAwait(false);
    }

    public void BeginRehearsal(long copyIndex, int hosts)
    {
        if (_parts is not { Context: var context } parts)
            return;
        parts.Sampler.Begin(copyIndex, hosts);
        Sample(parts.Sampler);
        _comparing = Task.Run(async () =>
        {
            using var limit = context.Time.Deadline(s_filesLimit);
            AgentConfig config = context.Current;
            LocalSetup setup = LocalServices.TrialOf(config) with { Tokens = context.Tokens };
            await parts.Sampler.CompareFilesAsync(config.Keys.Text("data_dir"), setup, consul.AskAsync, context.Tokens.OfAgent, limit.Token)
                .ConfigureAwait(false);
        });
    }

    /// <summary>Returns the encoded counts.</summary>
    public async Task<byte[]> EndRehearsalAsync()
    {
        Sample(null);
        await Task.WhenAll(_comparing, _parts?.Sampler.Settled ?? _comparing).WithinAsync(s_filesLimit, TimeProvider.System)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _parts?.Sampler.End() ?? [];
    }

    private async Task<MoveAnswer> AskOnceAsync(MoveRequest request, CancellationToken cancellation)
    {
        try
        {
            if (_parts is { } parts)
                return await parts.Datacenter.AskAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (NoServersException)
        {
            return MoveAnswer.Error(409, "this client agent knows none of Praetor's servers. Ask a server");
        }

        return MoveAnswer.Error(409, "this host takes no part in the move yet, and its log says why. Ask a server");
    }

    private void InTurn(Func<Task> change)
    {
        lock (_gate)
            Duties.OfProcess.Track("reload", Reloaded = AfterAsync(Reloaded));

        async Task AfterAsync(Task before)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await change().ConfigureAwait(false);
        }
    }

    private async Task ApplyAsync(ConfigLoad load, ReloadCause cause, Action? forgetTokens)
    {
        (Parts? parts, AgentConfig? config) = (_parts, load.Config);
        if (cause == ReloadCause.Automatic && parts is not null && config is not null)
            config = AutoReload.WithoutSecurityChanges(parts.Context, config);
        if ((load.Error ?? await Refusal(config!).ConfigureAwait(false) ?? parts?.Certificates.Reload(config!)) is { } error)
        {
            if (cause != ReloadCause.Noticed)
                parts?.Context.Fail(new AgentStartException(error));
            return;
        }

        _ofConsul = config;
        forgetTokens?.Invoke();
        if (parts?.Context is not { } context)
            return;
        Task applied = context.ApplyAsync(config!);
        Tokens.GiveTo(_parts?.Context.Tokens);
        await applied.ConfigureAwait(false);
    }

    private void Sample(Sampler? sampler)
    {
        http.Sampler = sampler;
        dns()?.Sampler = sampler;
    }

    public sealed record Parts(AgentContext Context, AgentCertificates Certificates, IDatacenter Datacenter, Sampler Sampler);
}
