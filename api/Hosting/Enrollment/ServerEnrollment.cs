using System.Net;
using System.Text;
using Praetor.Api.AuthMethods;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Ports;
using Praetor.Core.State.Restore;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Enrollment;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Routing;
using Praetor.Transport.Tls;
using Caller = Praetor.Core.Acl.Caller;

namespace Praetor.Api.Hosting.Enrollment;

/// <summary>The server's side of auto_encrypt and auto_config (datacenters 7). Its callers have proven nothing yet. Thread-safe.</summary>
internal sealed class ServerEnrollment(
    AgentContext context, TlsContext tls, IDatacenter datacenter, AgentSigning signing, ClientRefusals refusals)
{
    /// <summary>Requests that run at the same time. More are refused, so that strangers cannot fill the thread pool.</summary>
    private const int MaxRunning = 128;

    private readonly IntroTokens? _intros = context.Config.Enrollment is { AllowsAutoConfig: true } given ? new IntroTokens(given.Method, given.Assertions, context.Time) : null;
    private int _running;

    /// <summary>Starts to answer the methods.</summary>
    public void Serve(ServerRpcHandler callee)
    {
        callee.Serve(ServerMethod.AutoEncrypt, (request, cancellation) => AnswerAsync(EncryptAsync, request, cancellation));
        callee.Serve(ServerMethod.AutoConfig, (request, cancellation) => AnswerAsync(ConfigureAsync, request, cancellation));
        callee.Serve(ServerMethod.ReportClock, (node, _) =>
        {
            context.StoppedByClock.Note(Encoding.UTF8.GetString(node.Span));
            return new(ReadOnlyMemory<byte>.Empty);
        });
    }

    /// <summary>Refusals go to the caller and not to the log, which strangers could flood.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Func<EnrollmentRequest, CancellationToken, Task<EnrollmentAnswer>> method, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref _running) > MaxRunning)
                throw new OverloadedException();
            // Signatures take too long for the reading loop of the connection.
            await Task.Yield();
            var request = EnrollmentRequest.Decode(bytes.Span);
            EnrollmentAnswer answer = await NoteIfRefusedAsync(request, method(request, cancellation)).ConfigureAwait(false);
            return (answer with
            {
                Authorities = tls.Authorities.ExportCertificatePems(),
                VerifyServerHostname = tls.Settings.VerifyServerHostname,
                MayAwaitRestore = request.Csr.IsEmpty && MayAwaitRestore(),
            }).Encode();
        }
        catch (Exception refused) when (refused is PermissionDeniedException or SigningRefusedException or IOException or ServerStoppedException || FailedWrite.CanRetry(refused))
        {
            throw new ServerErrorException(refused.Message);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task<EnrollmentAnswer> NoteIfRefusedAsync(EnrollmentRequest request, Task<EnrollmentAnswer> answer)
    {
        try
        {
            return await answer.ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is PermissionDeniedException or ServerErrorException)
        {
            refusals.Note(request.Node, RefusalCause.Enrollment);
            throw;
        }
    }

    /// <summary>With <c>cluster_id</c>, empty servers have the trust domain of the cluster that they replace.</summary>
    private bool MayAwaitRestore() => AuthoritySettings.ClusterIdOf(context.Config.Mesh.CaSettings) is { Length: > 0 }
        && UnusedState.Is(datacenter.Server!.Root, context.Config.Mesh.Entries.Count);

    private async Task<EnrollmentAnswer> EncryptAsync(EnrollmentRequest request, CancellationToken cancellation)
    {
        if (!context.Config.Enrollment.AllowsAutoEncrypt)
            throw new ServerErrorException("AutoEncrypt.AllowTLS must be enabled in order to use this endpoint");
        if (request.Datacenter != context.Config.Datacenter)
            throw new ServerErrorException($"mismatched datacenter (client_dc='{request.Datacenter}' server_dc='{context.Config.Datacenter}'); check client has same datacenter set as servers");
        try
        {
            Caller caller = await datacenter.Callers.CallerAsync(request.Secret, cancellation).ConfigureAwait(false);
            return await signing.SignAsync(request, caller, cancellation).ConfigureAwait(false);
        }
        catch (PermissionDeniedException) when (!refusals.IsLiveClient(request.Node))
        {
            context.StoppedByToken.Note(request.Node);
            throw;
        }
    }

    private async Task<EnrollmentAnswer> ConfigureAsync(EnrollmentRequest request, CancellationToken cancellation)
    {
        if (_intros is null)
            throw new ServerErrorException("Auto Config is disabled");
        if (request.Datacenter != context.Config.Datacenter)
            throw new ServerErrorException($"invalid datacenter {GoQuote.Quote(request.Datacenter)} - agent auto configuration cannot target a remote datacenter");
        await _intros.VerifyAsync(request.Secret, request.Node, cancellation).ConfigureAwait(false);
        EnrollmentAnswer answer = await signing.SignAsync(request, Caller.Unrestricted, cancellation).ConfigureAwait(false);
        if (request.Csr.IsEmpty)
            return answer;
        // The token comes last, so that a refused request leaves none behind.
        string token = context.Config.Acl.Enabled ? await signing.CreateTokenAsync(request.Node, cancellation).ConfigureAwait(false) : "";
        EnrollmentLog.Configured(context.Log, request.Node);
        return answer with { Settings = SettingsFor(request.Node).JsonText(), Token = token };
    }

    private ConfigValue SettingsFor(string node)
    {
        AgentConfig config = context.Config;
        ConfigValue settings = AutoConfigFile.Pick(config.Keys.Root);
        settings.Set("node_name", ConfigValue.Of(node));
        settings.Set("datacenter", ConfigValue.Of(config.Datacenter));
        // The configured key may have been rotated out.
        settings.Set("encrypt", ConfigValue.Of(datacenter.Pools.Lan.Loop.PrimaryKey));
        settings.Set("retry_join", ConfigValue.OfList(datacenter.Pools.LanMembers
            .Where(static member => member.Status != MemberStatus.Left && DatacenterServer.Of(member) is not null)
            .Select(static server => new IPEndPoint(GoAddress.Parse(server.Addr), server.Port).ToString())));
        settings.SetPath("tls.internal_rpc.tls_min_version", ConfigValue.Of(tls.Settings.MinVersion));
        settings.SetPath("tls.internal_rpc.tls_cipher_suites", ConfigValue.Of(tls.Settings.MinVersion == "TLSv1_3" ? "" : string.Join(',', tls.Settings.CipherSuites)));
        return settings;
    }
}
