using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Hosting.Move;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Enrollment;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Enrollment;

/// <summary>The client agent's side of auto_encrypt and auto_config (datacenters 7). Thread-safe.</summary>
internal sealed class ClientEnrollment : IEnrolledAgent
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30)) { Jitter = (1, 1.25) };

    private readonly Lock _gate = new();
    private readonly AgentContext _context;
    private readonly AgentCertificates _certificates;
    private readonly EnrollmentCalls _calls;
    private readonly ILogger _log;
    private volatile Credentials? _credentials;
    private GossipPools? _pools;

    private ClientEnrollment(AgentContext context, AgentCertificates certificates)
    {
        AgentConfig config = context.Config;
        (_context, _certificates, _log) = (context, certificates, context.LogOf("agent.auto_config"));
        Names = new AgentNames(config.Datacenter, config.NodeName, config.Enrollment.Names, config.Enrollment.Addresses);
        _calls = new EnrollmentCalls(context, certificates.Rpc, Names, _log);
    }

    public AgentNames Names { get; }

    public AgentCertificate Certificate => _credentials!.Certificate;

    public string TrustDomain
    {
        get
        {
            using var leaf = X509Certificate2.CreateFromPem(Certificate.Chain);
            return SpiffeId.TryParse(MeshCertificates.UriOf(leaf) ?? "", out SpiffeId? identity, out _) ? identity.TrustDomain : "";
        }
    }

    public string Token => _context.Tokens.OfAgent;

    public int CountMembers() => _pools?.LanMembers.Count ?? 0;

    /// <summary>Completes when the agent has a certificate, and the context has the settings from the servers. Null if the agent does not enroll.</summary>
    /// <exception cref="AgentStartException">The settings from the servers do not fit the local ones.</exception>
    /// <exception cref="IOException">They cannot be saved.</exception>
    public static async Task<ClientEnrollment?> StartAsync(AgentContext context, AgentCertificates certificates, CancellationToken cancellation)
    {
        EnrollmentSettings settings = context.Config.Enrollment;
        if (!settings.Enrolls)
            return null;
        var enrollment = new ClientEnrollment(context, certificates);
        if (settings.AutoConfig && enrollment.TryRestore())
            return enrollment;
        // The first retry follows at once. The servers of a move start when the operator says so, who then waits for this host.
        Backoff backoff = context.Setup.Move is null ? s_backoff : s_backoff with { Longest = TimeSpan.FromSeconds(4) };
        for (int retries = 0; !await enrollment.TryEnrollAsync(EnrollmentTerms.Any, cancellation).ConfigureAwait(false); retries++)
        {
            // In a move, Consul serves meanwhile.
            if (context.Setup.Move is not { IsSwitched: false })
                EnrollmentLog.PortsClosed(enrollment._log);
            await context.Time.Delay(backoff.After(retries, Random.Shared.NextDouble()), cancellation).ConfigureAwait(false);
        }

        if (!settings.AutoConfig)
            return enrollment;
        // The new file is one of the sources.
        ConfigLoad load = context.Setup.Load();
        if ((load.Error ?? certificates.Reload(load.Config!)) is { } error)
            throw new AgentStartException($"Failed to apply the settings of auto_config: {error}");
        context.StartWith(load.Config!);
        return enrollment;
    }

    /// <summary>Keeps the certificate valid from now on.</summary>
    public void StartRenewal(IDatacenter datacenter)
    {
        _pools = datacenter.Pools;
        int seed = RandomNumberGenerator.GetInt32(int.MaxValue);
        var renewal = new AgentRenewal(this, datacenter.Subscriptions, _context.Time, seed, _log);
        (datacenter.Calls as RpcClient)?.OnDialed = renewal.Refusals.Note;
        _context.Duties.Loop("agent certificate", renewal.RunAsync);
    }

    public void Use(AgentCertificate certificate)
    {
        lock (_gate)
            Keep(_credentials! with { Certificate = certificate });
    }

    public async Task<bool> TryEnrollAsync(EnrollmentTerms terms, CancellationToken cancellation)
    {
        Credentials received;
        try
        {
            IEnumerable<string> known = _context.Setup.Move is { } move
                ? await ServerFinder.FindAsync(move, _context, cancellation).ConfigureAwait(false)
                : KnownServers();
            received = await _calls.AskAsync(known, terms, cancellation).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            if (!terms.IsRepeat)
                EnrollmentLog.Failed(_log, failure.Message);
            _context.Setup.Move?.Note("it has no certificate from Praetor's servers, which `praetor move start` forms", failure);
            return false;
        }

        lock (_gate)
            Keep(received);
        return true;
    }

    /// <summary>The live ones first, in a random order, so that the agents do not all ask the same one.</summary>
    private IEnumerable<string> KnownServers() => (_pools?.Servers.All ?? []).Shuffle()
        .OrderBy(static server => server.Status == MemberStatus.Alive ? 0 : 1).Select(static server => server.Address);

    /// <summary>Also accepts an expired certificate: the agent can run its checks until the renewal gets another.</summary>
    private bool TryRestore()
    {
        if (!File.Exists(AutoConfigFile.PathIn(_context.Config.DataDirectory)))
            return false;
        try
        {
            Apply(Credentials.Load(_context.Config));
            return true;
        }
        catch (Exception unusable) when (unusable is InvalidDataException or CryptographicException)
        {
            EnrollmentLog.NotRestored(_log, unusable.Message);
            return false;
        }
    }

    /// <summary>Saves last, so that a full disk does not cost a running agent its certificate.</summary>
    private void Keep(Credentials credentials)
    {
        Apply(credentials);
        if (_context.Config.Enrollment.AutoConfig)
            credentials.Save(_context.Config.DataDirectory);
    }

    private void Apply(Credentials credentials)
    {
        AgentCertificate certificate = credentials.Certificate;
        _certificates.Rpc.Use(new ReceivedTls(certificate.Chain, certificate.PrivateKey, credentials.Authorities, credentials.VerifyServerHostname));
        // Only local files decide who may call the HTTPS API and gRPC.
        _certificates.Https.Use(new ReceivedTls(certificate.Chain, certificate.PrivateKey));
        _certificates.Grpc.Use(new ReceivedTls(certificate.Chain, certificate.PrivateKey));
        _credentials = credentials;
        _context.Tokens.Received = credentials.Token;
        _context.Tokens.Recheck();
        string until = certificate.ValidBefore.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";
        EnrollmentLog.Issued(_log, until);
    }
}
