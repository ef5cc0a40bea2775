using System.Globalization;
using System.Net;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>
/// Runs the probes of a pod whose ports the kubelet cannot reach past the sidecar (kubernetes 6.3). Anybody can ask for one. So only the
/// listed ones run, nothing of a request reaches the program, and only the result leaves the pod. Thread-safe.
/// </summary>
internal sealed class PodProbes : IDisposable
{
    /// <summary>The kubelet has its own, shorter limit.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    /// <summary>Requests share a run that is under way for less than this.</summary>
    private static readonly TimeSpan s_shared = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Probe> _probes = [];
    private readonly TimeProvider _time;

    /// <summary>Like the kubelet, it verifies no certificate, and keeps no connection.</summary>
    private readonly Lazy<HttpMessageInvoker> _http = new(static () => new HttpClientFactory(ProxyUse.Never)
    {
        SkipsVerification = true,
        Tune = static handler => handler.PooledConnectionLifetime = TimeSpan.Zero,
    }.CreateInvoker());

    /// <param name="probes">Each is <c>http|https|tcp|grpc/PORT</c>, then a path or a gRPC service, then a line for each header.</param>
    /// <param name="time">Clock.</param>
    /// <exception cref="FormatException">One has another form, or two differ only in their headers.</exception>
    public PodProbes(IEnumerable<string> probes, TimeProvider time)
    {
        _time = time;
        foreach (string[] lines in probes.Select(static probe => probe.Split('\n')))
        {
            if (lines[0].Split('/', 3) is not [("http" or "https" or "tcp" or "grpc") and var kind, var port, .. var rest]
                || !ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) || number == 0)
                throw new FormatException($"-probe {GoQuote.Quote(lines[0])} does not begin with http, https, tcp or grpc, / and a port");
            (string name, string[] headers) = (Uri.UnescapeDataString(lines[0]), lines[1..]);
            if (_probes.GetValueOrDefault(name)?.Headers.SequenceEqual(headers) == false)
                throw new FormatException($"-probe {GoQuote.Quote(lines[0])} is given with different headers: let their paths differ, too");
            _probes[name] = new(kind, $"{Hosts.Loopback4}:{number}", string.Concat(rest), headers);
        }
    }

    /// <summary>Runs the probe of that name; null if it is not listed.</summary>
    public async Task<bool?> PassesAsync(string name)
    {
        if (!_probes.TryGetValue(Uri.UnescapeDataString(name), out Probe? probe))
            return null;
        Task<bool> run;
        lock (_gate)
        {
            if (probe.Run is not { IsCompleted: false } || _time.GetElapsedTime(probe.Begun) > s_shared)
                (probe.Run, probe.Begun) = (RunAsync(probe), _time.GetTimestamp());
            run = probe.Run;
        }

        return await run;
    }

    public void Dispose()
    {
        if (_http.IsValueCreated)
            _http.Value.Dispose();
    }

    private async Task<bool> RunAsync(Probe probe)
    {
        using var limit = _time.Deadline(s_limit);
        var spec = new CheckSpec { Interval = s_limit };
        return await (probe.Kind switch
        {
            "tcp" => CheckRunners.PassesAsync(spec with { Tcp = probe.Address }, _time, limit.Token),
            "grpc" => CheckRunners.PassesAsync(spec with { Grpc = $"{probe.Address}/{probe.Path}".TrimEnd('/') }, _time, limit.Token),
            _ => AnswersAsync(probe, limit.Token),
        });
    }

    /// <summary>For the kubelet, unlike for a check of ours, a redirect is a success.</summary>
    private async Task<bool> AnswersAsync(Probe probe, CancellationToken deadline)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{probe.Kind}://{probe.Address}/{probe.Path}");
        foreach (string[] header in probe.Headers.Select(static line => line.Split(':', 2, StringSplitOptions.TrimEntries)))
            request.Headers.TryAddWithoutValidation(header[0], header[^1]);
        // Programs leave requests of this agent out of their logs.
        if (!request.Headers.NonValidated.Contains("User-Agent"))
            request.Headers.TryAddWithoutValidation("User-Agent", "kube-probe/praetor");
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

    private sealed record Probe(string Kind, string Address, string Path, string[] Headers)
    {
        public Task<bool>? Run { get; set; }

        public long Begun { get; set; }
    }
}
