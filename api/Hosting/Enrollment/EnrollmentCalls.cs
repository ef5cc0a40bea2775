using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Runtime.Enrollment;
using Praetor.Runtime.Gossip;
using Praetor.Runtime.Mesh.Local;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Enrollment;

/// <summary>Finds the servers and asks one after another for a certificate, as a caller without one (datacenters 7).</summary>
internal sealed class EnrollmentCalls(AgentContext context, TlsContext tls, AgentNames names, ILogger log)
{
    private const string UnknownMesh =
        "the server does not have the state of this agent's cluster; it is accepted after a restore, or after ten minutes";

    private readonly EnrollmentSettings _settings = context.Config.Enrollment;
    private List<string> _configured = [];

    /// <summary>
    /// Returns the first answer whose certificate is valid now. If those of two servers are not, this host's clock is the wrong one, and
    /// the second counts.
    /// </summary>
    /// <param name="known">Addresses of the servers that gossip knows.</param>
    /// <param name="terms">Say which of them count.</param>
    /// <param name="cancellation">Cancels the calls.</param>
    /// <exception cref="IOException">There is none.</exception>
    public async Task<Credentials> AskAsync(IEnumerable<string> known, EnrollmentTerms terms, CancellationToken cancellation)
    {
        var request = new EnrollmentRequest(names.Datacenter, names.Node, _settings.AutoConfig ? IntroToken() : context.Tokens.OfAgent);
        // An intro token only goes to the configured addresses.
        string[] servers = [.. _settings.AutoConfig ? [] : known];
        // Consul has the configured port until the switch.
        if (context.Setup.Move is not { IsSwitched: false } && !terms.IsRepeat)
            _configured = await ConfiguredAsync(cancellation).ConfigureAwait(false);
        servers = [.. servers, .. _configured];
        if (servers.Length == 0)
            throw new IOException($"no {(_settings.AutoConfig ? "auto-config" : "auto-encrypt")} server addresses available for use");
        var newcomer = new NodeIdentity(context.Config.NodeId, names.Node, Datacenter: "", IsServer: false);
        // A server would end the handshake at an expired certificate.
        var client = new RpcClient(newcomer, NodeCalls.OptionsOf(context.Config), tls.WithoutCertificate(), context.Time, log);
        Credentials? misdated = null;
        await using (client.ConfigureAwait(false))
        {
            foreach (string server in servers.Distinct())
            {
                try
                {
                    EnrollmentAnswer first = await CallAsync(client, server, request, cancellation).ConfigureAwait(false);
                    if (!terms.Accepts(first))
                    {
                        Log(server, UnknownMesh);
                        continue;
                    }

                    (string key, byte[] csr) = names.NewRequest(first.TrustDomain);
                    EnrollmentAnswer answer =
                        await CallAsync(client, server, request with { Csr = csr }, cancellation).ConfigureAwait(false);
                    var received = Credentials.Of(answer, key);
                    if (misdated is not null || RenewalTimes.IsFresh(received.Certificate, context.Time.GetUtcNow()))
                        return received;
                    misdated = received;
                }
                catch (Exception failure) when (failure is ServerCallException or ServerErrorException or InvalidDataException or CryptographicException or ArgumentException)
                {
                    Log(server, failure.Message);
                    if (CertificateFault.Behind(failure) is { Alert: TlsAlert.CertificateExpired })
                        await ReportClockAsync(newcomer, server, cancellation).ConfigureAwait(false);
                }
            }
        }

        return misdated ?? throw new IOException(_settings.AutoConfig
            ? "No server successfully responded to the auto-config request"
            : "No servers successfully responded to the auto-encrypt request");

        void Log(string server, string error)
        {
            if (!terms.IsRepeat)
                EnrollmentLog.CallFailed(log, _settings.AutoConfig ? "AutoConfig.InitialConfiguration" : "AutoEncrypt.Sign", server, error);
        }
    }

    /// <summary>The agent is no member yet and has no API, so the doctor has no other way to learn of it. Only its name is sent.</summary>
    private async Task ReportClockAsync(NodeIdentity newcomer, string server, CancellationToken cancellation)
    {
        var client = new RpcClient(newcomer, NodeCalls.OptionsOf(context.Config), tls.ForClockReport(), context.Time, log);
        await using (client.ConfigureAwait(false))
        {
            byte[] name = Encoding.UTF8.GetBytes(names.Node);
            Task sent = client.CallAsync(new("", server), ServerMethod.ReportClock, name, context.CallTimeout, cancellation).AsTask();
            await sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<EnrollmentAnswer> CallAsync(RpcClient client, string server, EnrollmentRequest request, CancellationToken cancellation)
    {
        ServerMethod method = _settings.AutoConfig ? ServerMethod.AutoConfig : ServerMethod.AutoEncrypt;
        return EnrollmentAnswer.Decode((await client.CallAsync(new ServerAddress("", server), method, request.Encode(), context.CallTimeout, cancellation).ConfigureAwait(false)).Span);
    }

    /// <summary>Reads the file at each attempt: another program may deliver or replace it.</summary>
    private string IntroToken()
    {
        string token;
        try
        {
            token = _settings.IntroToken.Length > 0 ? _settings.IntroToken : File.ReadAllText(_settings.IntroTokenFile).Trim();
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"Failed to read intro token from file: {unreadable.Message}", unreadable);
        }

        return token.Length > 0 ? token : throw new IOException("intro_token_file did not contain any token");
    }

    private async Task<List<string>> ConfiguredAsync(CancellationToken cancellation)
    {
        (ClusterSettings cluster, int port) = (context.Config.Cluster, context.Config.Ports.Server);
        List<string> hosts = [.. _settings.AutoConfig ? _settings.Servers : cluster.RetryJoin];
        foreach (CloudJoinLine line in _settings.AutoConfig ? _settings.ServersCloud : cluster.RetryJoinCloud)
        {
            var cloud = new CloudSeeds(line, new CloudClient(context.Time));
            hosts.AddRange(await OrNoneAsync(cloud.Name, cloud.FindAsync(cancellation)).ConfigureAwait(false));
        }

        List<string> servers = [];
        foreach (string host in hosts)
        {
            // A port in retry_join is that of gossip.
            foreach (IPEndPoint found in await OrNoneAsync(host, SeedAddress.ResolveAsync(host, port, GossipPools.ResolveAsync, cancellation)).ConfigureAwait(false))
                servers.Add((_settings.AutoConfig ? found : new IPEndPoint(found.Address, port)).ToString());
        }

        return servers;
    }

    private async Task<IReadOnlyList<T>> OrNoneAsync<T>(string address, Task<IReadOnlyList<T>> lookup)
    {
        try
        {
            return await lookup.ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or FormatException)
        {
            EnrollmentLog.NotResolved(log, address, failure.Message);
            return [];
        }
    }
}
