using System.Globalization;
using System.Net;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Outbound;
using Praetor.Transport.Http1;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>
/// Runs the probes of a pod whose ports the kubelet cannot reach past the sidecar (kubernetes 6.3). Anybody can ask for one, so only the
/// listed ones run, and only their result leaves the pod. Thread-safe.
/// </summary>
internal sealed class PodProbes : IDisposable
{
    /// <summary>The kubelet has its own, shorter limit.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Probe> _probes = [];
    private readonly TimeProvider _time;

    /// <summary>Like the kubelet, it verifies no certificate, and keeps no connection.</summary>
    private readonly Lazy<HttpMessageInvoker> _http = new(static () => new HttpClientFactory(ProxyUse.Never)
    {
        SkipsVerification = true,
        Tune = static handler => handler.PooledConnectionLifetime = TimeSpan.Zero,
    }.CreateInvoker());

    /// <param name="probes">Each is <c>http|https|tcp|grpc/PORT</c>, and then a path or the name of a gRPC service.</param>
    /// <param name="time">Clock.</param>
    /// <exception cref="FormatException">One has another form.</exception>
    public PodProbes(IEnumerable<string> probes, TimeProvider time)
    {
        _time = time;
        foreach (string probe in probes)
        {
            if (probe.Split('/', 3) is not [("http" or "https" or "tcp" or "grpc") and var kind, var port, .. var rest]
                || !ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) || number == 0)
                throw new FormatException($"-probe {GoQuote.Quote(probe)} does not begin with http, https, tcp or grpc, / and a port");
            _probes[Uri.UnescapeDataString(probe)] = new Probe(kind, $"{Hosts.Loopback4}:{number}", rest is [var path] ? path : "");
        }
    }

    /// <summary>Runs the probe of that name; null if it is not listed.</summary>
    public async Task<bool?> PassesAsync(string name, RequestHead request)
    {
        if (!_probes.TryGetValue(Uri.UnescapeDataString(name), out Probe? probe))
            return null;
        using var limit = _time.Deadline(s_limit);
        var spec = new CheckSpec { Interval = s_limit };
        return await (probe.Kind switch
        {
            "tcp" => CheckRunners.PassesAsync(spec with { Tcp = probe.Address }, _time, limit.Token),
            "grpc" => CheckRunners.PassesAsync(spec with { Grpc = $"{probe.Address}/{probe.Path}".TrimEnd('/') }, _time, limit.Token),
            _ => AnswersAsync(probe, request, limit.Token),
        });
    }

    public void Dispose()
    {
        if (_http.IsValueCreated)
            _http.Value.Dispose();
    }

    /// <summary>For the kubelet, unlike for a check of ours, a redirect is a success.</summary>
    private async Task<bool> AnswersAsync(Probe probe, RequestHead asked, CancellationToken deadline)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{probe.Kind}://{probe.Address}/{probe.Path}");
        request.Headers.TryAddWithoutValidation("Host", asked.Host);
        foreach (Header header in asked.Headers.All)
            request.Headers.TryAddWithoutValidation(header.Name, header.Value);
        try
        {
            using HttpResponseMessage response = await _http.Value.SendAsync(request, deadline);
            return response.StatusCode is >= HttpStatusCode.OK and < HttpStatusCode.BadRequest;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }

    private sealed record Probe(string Kind, string Address, string Path);
}
