using Praetor.Api.Config;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.Vault;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Ports;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>The certificate authority of a server, with all providers.</summary>
internal sealed class MeshAuthority : IDisposable
{
    private readonly SerialNumbers _serials;
    private readonly BuiltInAuthority _builtIn;
    private readonly VaultAuthority _vault;
    private readonly AuthorityDuty _duty;
    private readonly VaultDuty? _vaultDuty;
    private readonly bool _isOwn;

    /// <summary>Creates the parts; nothing runs yet.</summary>
    public MeshAuthority(AgentContext context, ServerRuntime server, ServerFederation federation, ServerRpcHandler callee)
    {
        AgentConfig config = context.Config;
        _serials = new SerialNumbers(server);
        _builtIn = new BuiltInAuthority(_serials, context.Time);
        _vault = new VaultAuthority(
            () => server.Root.CertificateAuthority,
            new VaultPermissions(config.Mesh.VaultPaths, new VaultAccess(AuthoritySettings.Read(config.Mesh.CaSettings, out _))),
            new CloudClient(context.Time), context.Time, context.LogOf("agent.server.connect"));
        // Outside the primary datacenter, the key is in the state, whatever the provider of the root.
        SecondaryAuthority? secondary = config.IsPrimary ? null : new SecondaryAuthority(_builtIn, federation.AskPrimaryAuthorityAsync, () => context.Tokens[AgentTokens.Replication], context.Time)
        {
            MayChangeTrustDomain = () => federation.FollowsPrimary(server.Root),
        };
        var providers = new Dictionary<string, IAuthorityProvider> { [BuiltInAuthority.Name] = secondary ?? (IAuthorityProvider)_builtIn, [VaultAuthority.Name] = secondary ?? (IAuthorityProvider)_vault };
        if (config.Mesh.ConnectEnabled)
            callee.Serve(ServerMethod.Authority, new PrimaryAuthority(server, providers, federation.Callers).AnswerAsync);
        Control = new AuthorityControl(server, providers, context.Time, context.LogOf("agent.server.connect"));
        Issuer = new CertificateIssuer(() => server.Root, config.Datacenter, providers, context.Time);
        var configured = new AuthorityConfiguration(config.Mesh.CaProvider is { Length: > 0 } provider ? provider : BuiltInAuthority.Name, config.Mesh.CaSettings);
        _isOwn = config.IsPrimary && configured.Provider == BuiltInAuthority.Name;
        _duty = new AuthorityDuty(server, Control, configured, context.Time, context.LogOf("agent.server.connect"))
        {
            NextRoot = secondary is null ? null : secondary.NextRootAsync,
            LongestPause = TimeSpan.FromSeconds(secondary is null ? 256 : 16),
            Expiry = config.Telemetry.WatchesCertificates ? config.Telemetry.Expiry : null,
        };
        if (config.IsPrimary)
        {
            _vaultDuty = new VaultDuty(server, _vault, Control, context.Time, context.LogOf("agent.server.connect"))
            {
                Usable = context.Duties.State("Vault token"),
            };
        }

        if (config.Mesh.ConnectEnabled && config.Telemetry.WatchesCertificates)
            _duty.Observe(context.Meter, config.Datacenter);
    }

    /// <summary>Changes the authority.</summary>
    public AuthorityControl Control { get; }

    /// <summary>Signs certificates.</summary>
    public CertificateIssuer Issuer { get; }

    /// <summary>Makes the first authority a step of the set-up, unless it needs Vault or another datacenter, which may be away.</summary>
    public void AddTo(ServerSetUp setUp)
    {
        if (_isOwn)
            _duty.Finished = setUp.AddStep();
    }

    /// <summary>Does the leader's work and follows the settings for Vault, until cancelled or until one of the two fails.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task leading = _duty.RunAsync(ended.Token);
        Task[] duties = _vaultDuty is null ? [leading] : [leading, _vaultDuty.RunAsync(ended.Token)];
        await Task.WhenAny(duties).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(duties).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Control.Dispose();
        _builtIn.Dispose();
        _vault.Dispose();
        _serials.Dispose();
    }
}
