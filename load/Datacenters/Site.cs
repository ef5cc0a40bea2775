using System.Diagnostics;
using System.Globalization;
using System.Net;
using Praetor.Load.Relaying;

namespace Praetor.Load.Datacenters;

/// <summary>A datacenter of one server with fresh data on disk, which others reach through a relay, if it has one.</summary>
internal sealed class Site : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);
    private static int s_network = Random.Shared.Next(20 * 256, 220 * 256);

    private readonly DirectoryInfo _data;
    private readonly Process _process;
    private readonly HttpClient _http;

    /// <summary>Starts the server, or a client agent of another one, with more settings in HCL, and does not wait.</summary>
    public Site(string binary, Relay? relay, string name, string settings = "", Site? clientOf = null)
    {
        if (!File.Exists(binary))
            throw new FileNotFoundException($"{binary} is not there");
        _data = Directory.CreateDirectory($"/var/tmp/praetor-site-{Guid.NewGuid():N}");
        var network = Interlocked.Increment(ref s_network);
        var prefix = $"127.{network / 256}.{network % 256}";
        Advertised = $"{prefix}.2";
        Address = IPAddress.Parse($"{prefix}.1");
        relay?.Add(name, $"{prefix}.1", Advertised, 8300, 8302, 8500, 8503);
        _http = new HttpClient { BaseAddress = new Uri($"http://{prefix}.1:8500/v1/"), Timeout = s_patience };
        string[] role = clientOf is null ? ["-server", "-bootstrap-expect=1", "-node=s1"]
            : [$"-retry-join={clientOf.Address}", $"-node=c{network}"];
        _process = Process.Start(new ProcessStartInfo(binary, ["agent", .. role, $"-datacenter={name}", $"-data-dir={_data.FullName}",
            $"-bind={prefix}.1", $"-client={prefix}.1", $"-advertise-wan={Advertised}", $"-hcl=log_level = \"error\" {settings}"])
        { RedirectStandardOutput = true })!;
        _process.BeginOutputReadLine();
    }

    /// <summary>The token of requests that name no other.</summary>
    public static string Token { get; } = Guid.NewGuid().ToString();

    /// <summary>The address of its listeners.</summary>
    public IPAddress Address { get; }

    /// <summary>Its address at the relay.</summary>
    public string Advertised { get; }

    /// <summary>The processor time that the server has taken.</summary>
    public TimeSpan ProcessorTime => _process.TotalProcessorTime;

    /// <summary>The server's resident memory that is not mapped from files.</summary>
    public long OwnMemoryBytes => 1024 * long.Parse(
        File.ReadLines($"/proc/{_process.Id}/status").First(static line => line.StartsWith("RssAnon:", StringComparison.Ordinal))[8..^2],
        CultureInfo.InvariantCulture);

    /// <summary>Sends a request to a path below /v1/, and returns body and index of the answer.</summary>
    /// <exception cref="IOException">The status is not 200.</exception>
    public async Task<(string Body, string Index)> SendAsync(string method, string path, string? body = null, string? token = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : new StringContent(body) };
        request.Headers.Add("X-Consul-Token", token ?? Token);
        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        return answer.IsSuccessStatusCode ? (text, answer.Headers.TryGetValues("X-Consul-Index", out var index) ? index.First() : "") : throw new IOException($"{method} {path}: {(int)answer.StatusCode} {text}");
    }

    /// <summary>Repeats a request until it succeeds, and its answer contains a text.</summary>
    public async Task<string> UntilAsync(string method, string path, string part = "", string? body = null)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < s_patience; await Task.Delay(10))
        {
            try
            {
                if ((await SendAsync(method, path, body)).Body is var text && text.Contains(part, StringComparison.Ordinal))
                    return text;
            }
            catch (Exception early) when (early is IOException or HttpRequestException && !_process.HasExited)
            {
                // The server is not ready.
            }
        }

        throw new IOException($"{method} {path} does not answer with 200 {part}");
    }

    /// <summary>Sends many PUTs, several at a time.</summary>
    public Task FillAsync(string path, int count, Func<int, string> body) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) => await SendAsync("PUT", path, body(i)));

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _http.Dispose();
        _data.Delete(recursive: true);
    }
}
