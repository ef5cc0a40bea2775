using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Http2;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Outbound;
using Praetor.Transport.Http1;

namespace Praetor.Api.Cli.Commands.Connect.Probe;

/// <summary>Runs one entrance of the caller's proxy in this process, and sends a request through it to one instance. Use once.</summary>
/// <param name="setup">Of the caller's proxy.</param>
/// <param name="way">The entrance, and the cluster that is to be called.</param>
/// <param name="isDenied">True if the servers say that intentions deny the request.</param>
/// <param name="refusal">The status that they expect from the far proxy's normalization; 0 for none.</param>
/// <param name="time">Clock.</param>
internal sealed class ProbeProxy(ProxySetup setup, PlanWay way, bool isDenied, long refusal, TimeProvider time)
{
    /// <summary>The proxies' own answers are shorter.</summary>
    private const int MaxTextBytes = 1024;

    /// <summary>Longer than proxies wait by default, so that their own answer comes first.</summary>
    private static readonly TimeSpan s_head = TimeSpan.FromSeconds(20);

    /// <summary>A stream may have no end.</summary>
    private static readonly TimeSpan s_body = TimeSpan.FromSeconds(5);

    /// <summary>Why no request could be sent.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Returns null after an <see cref="Error"/>.</summary>
    public async Task<ProbeResult?> SendAsync(RequestHead request, Instance instance, CancellationToken cancellation)
    {
        DirectoryInfo? folder = null;
        using var meter = new Meter(nameof(ProbeProxy));
        var proxy = new MeshProxy(time, NullLoggerFactory.Instance, meter);
        try
        {
            // Whoever connects has the caller's identity. Only this user may enter the folder.
            folder = Directory.CreateTempSubdirectory();
            string socket = Path.Combine(folder.FullName, "probe");
            await proxy.ApplyAsync(setup with { Plan = PlanAt(socket, instance.Endpoint) }).ConfigureAwait(false);
            if ((Error = proxy.Status.Listeners[0].Error).Length > 0)
                return null;
            ProbeResult result = await AskAsync(socket, request, instance.Address, cancellation).ConfigureAwait(false);
            return proxy.Stats.OfType<ClusterStats>().Any(static each => each.Connections.Value + each.ConnectFailures.Value > 0) ? result
                : new(ProbeResult.Listener, $"the routes of {setup.Plan.Id} do not pass {request.Method} {request.Target} on");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Error = error.Message;
        }
        finally
        {
            await proxy.DisposeAsync().ConfigureAwait(false);
            folder?.Delete(recursive: true);
        }

        return null;
    }

    private static HttpClientFactory ClientsOf(string path) => new(ProxyUse.Never)
    {
        Tune = static handler => handler.RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        Connect = async (_, cancellation) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };

    private static string? Find(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out IEnumerable<string>? all) || response.TrailingHeaders.TryGetValues(name, out all)
            ? all.First() : null;

    /// <summary>A gateway's certificates and the keys for its tokens may be files of another machine, so both are left out.</summary>
    private ProxyPlan PlanAt(string socket, PlanEndpoint endpoint)
    {
        string name = way.Cluster.Name;
        bool Leads(PlanShare share) =>
            share.Cluster == name || setup.Plan.Clusters.Any(each => each.Name == share.Cluster && each.Members.Contains(name));
        PlanRoute Pinned(PlanRoute route) =>
            route with { Tokens = [], Shares = [.. route.Shares.Where(Leads).Select(share => share with { Cluster = name })] };
        var entrance = new PlanEntrance
        {
            Protocol = way.Entrance.Protocol,
            Cluster = name,
            Hosts = way.Entrance.Hosts?
                .Select(host => host with { Routes = [.. host.Routes.Where(route => route.Shares.Any(Leads)).Select(Pinned)] }).ToList(),
        };
        return setup.Plan with
        {
            Listeners = [new PlanListener("probe", "", 0) { SocketPath = socket, Entrances = [entrance] }],
            Clusters = [way.Cluster with { Endpoints = [endpoint] }],
            AccessLogs = null,
            PrometheusAddress = "",
        };
    }

    private HttpRequestMessage MessageOf(RequestHead request)
    {
        var asWritten = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        bool isGrpc = way.Cluster.Protocol == "grpc" && request.Method == "POST";
        var message = new HttpRequestMessage(new HttpMethod(request.Method), new Uri($"http://probe{request.Target}", asWritten))
        {
            Version = way.Cluster.Protocol == "http" ? HttpVersion.Version11 : HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            // One empty message.
            Content = isGrpc ? new ByteArrayContent(new byte[5]) : null,
        };
        void Default(string name, string value) => request.Headers.Set(name, request.Headers.Find(name) ?? value);
        Default("user-agent", "praetor-probe");
        Default("x-forwarded-proto", way.Entrance.Tls is null ? "http" : "https");
        if (isGrpc)
        {
            Default("content-type", "application/grpc");
            Default("te", "trailers");
        }

        message.Headers.TryAddWithoutValidation("host", request.Host);
        RequestHeaders.Copy(request.Headers, message);
        return message;
    }

    private async Task<ProbeResult> AskAsync(string socket, RequestHead request, string address, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(s_head, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        using HttpMessageInvoker client = ClientsOf(socket).CreateInvoker();
        using HttpRequestMessage message = MessageOf(request);
        string line = $"{request.Method} {request.Target}";
        HttpResponseMessage? response = null;
        string Got() => $"{line} gets status {(int)response.StatusCode} from {address}";
        try
        {
            response = await client.SendAsync(message, either.Token).ConfigureAwait(false);
            limit.CancelAfter(s_body);
            Stream body = await response.Content.ReadAsStreamAsync(either.Token).ConfigureAwait(false);
            byte[] start = new byte[MaxTextBytes];
            int length = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, either.Token).ConfigureAwait(false);
            await body.CopyToAsync(Stream.Null, either.Token).ConfigureAwait(false);
            return Judge(response, Encoding.Latin1.GetString(start, 0, length), Got());
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return response is null ? new(TroubleCause.LocalService, $"{line} gets no answer in HTTP from {address}")
                : limit.IsCancellationRequested ? Judge(response, "", $"{Got()}, and its body is still open after {s_body.Seconds}s")
                : new(TroubleCause.LocalService, $"{Got()}, but its body is cut");
        }
        finally
        {
            response?.Dispose();
        }
    }

    /// <summary>The far proxy's own answers are those of Envoy. The body of the service's answer is not the probe's to show.</summary>
    private ProbeResult Judge(HttpResponseMessage response, string body, string text)
    {
        (int status, string? grpc) = ((int)response.StatusCode, Find(response, "grpc-status"));
        if (grpc is not null)
            (text, body) = ($"{text}, with gRPC status {grpc}", Find(response, "grpc-message") ?? "");
        if ((status == 403 || grpc == "7") && (isDenied || body == Answer.Denied.Text))
            return new(TroubleCause.Intention, text);
        if ((status == 429 || grpc is not null) && body == Answer.RateLimited.Text)
            return new(ProbeResult.Sidecar, $"{text}: its rate limit is reached") { IsLimited = true };
        if (status == refusal)
            return new(ProbeResult.Sidecar, text);
        if (status < 500 && ResponseVerdict.GrpcFailure(grpc) is null)
            return new("", text);
        bool isOfProxy = body.StartsWith("upstream ", StringComparison.Ordinal) || body == Answer.NoInstance.Text;
        return new(TroubleCause.LocalService, isOfProxy ? $"{text}: {body}" : text);
    }
}
