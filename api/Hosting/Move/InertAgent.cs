using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Dns;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Api.Move.Rehearsal;
using Praetor.Core;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Routing;

namespace Praetor.Api.Hosting.Move;

/// <summary>
/// Praetor's own agent while Consul answers. It gets the reloads and tokens that Consul gets, and is asked about the move and its copy.
/// It may be missing, or be started again. Thread-safe.
/// </summary>
internal sealed class InertAgent(ConsulApi consul, ChildHttp http, Func<ChildDns?> dns)
{
    private static readonly TimeSpan s_filesLimit = TimeSpan.FromSeconds(5);

    private volatile Parts? _parts;
    private Task _comparing = Task.CompletedTask;

    public PassedTokens Tokens { get; } = new(consul, http);

    /// <summary>The token of requests without one. Secret.</summary>
    public string DefaultToken => _parts?.Context.Tokens[AgentTokens.Default] ?? "";

    /// <summary>Returns why an agent could not start with a configuration, or null. Most parts start only after the switch.</summary>
    public Func<AgentConfig, Task<string?>> Refusal { get; set; } = static _ => Task.FromResult<string?>(null);

    /// <summary>Takes an agent that has opened its datacenter, and returns its DNS.</summary>
    public IDnsListener? Attach(AgentContext context, AgentCertificates certificates, IDatacenter datacenter)
    {
        RouteTable state = StateEndpoints.Of(context, datacenter.Pools);
        datacenter.ServeCopy(state, HttpApi.OptionsOf(context.Config));
        IDnsListener? names = DnsApi.Start(context, datacenter);
        var sampler = new Sampler(datacenter.AskAsync, names, state, context.Time);
        _parts = new Parts(context, certificates, datacenter, sampler);
        Tokens.GiveTo(context.Tokens);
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

    /// <summary>Follows a reload. An unusable configuration stops the agent, so that its host does not count as moved.</summary>
    public async Task ReloadAsync()
    {
        if (_parts is not { Context: var context } parts)
            return;
        ConfigLoad load = context.Setup.Load();
        if ((load.Error ?? parts.Certificates.Reload(load.Config!) ?? await Refusal(load.Config!).ConfigureAwait(false)) is { } error)
            context.Fail(new AgentStartException(error));
        else
            await context.ApplyAsync(load.Config!).ConfigureAwait(false);
    }

    /// <summary>Takes a request about the move to the leader.</summary>
    public async Task<MoveAnswer> AskAsync(MoveRequest request, CancellationToken cancellation)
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

    public void BeginRehearsal(long copyIndex, int hosts)
    {
        if (_parts is not { Context: var context } parts)
            return;
        parts.Sampler.Begin(copyIndex, hosts);
        Sample(parts.Sampler);
        _comparing = Task.Run(async () =>
        {
            using var limit = new CancellationTokenSource(s_filesLimit, context.Time);
            AgentConfig config = context.Current;
            CheckRunnerOptions checks = LocalServices.OptionsOf(config, static () => throw new InvalidOperationException("no check runs"));
            var setup = new LocalSetup(LocalServices.IdentityOf(config), checks, LocalServices.DefinitionsOf(config))
            {
                Tokens = context.Tokens,
            };
            await parts.Sampler.CompareFilesAsync(config.Keys.Text("data_dir"), setup, consul.AskAsync, context.Tokens.OfAgent, limit.Token)
                .ConfigureAwait(false);
        });
    }

    /// <summary>Returns the encoded counts.</summary>
    public async Task<byte[]> EndRehearsalAsync()
    {
        Sample(null);
        await Task.WhenAll(_comparing, _parts?.Sampler.Settled ?? _comparing).WaitAsync(s_filesLimit)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _parts?.Sampler.End() ?? [];
    }

    private void Sample(Sampler? sampler)
    {
        http.Sampler = sampler;
        dns()?.Sampler = sampler;
    }

    private sealed record Parts(AgentContext Context, AgentCertificates Certificates, IDatacenter Datacenter, Sampler Sampler);
}
