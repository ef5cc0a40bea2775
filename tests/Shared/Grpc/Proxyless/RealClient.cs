using System.Diagnostics;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>A process with a gRPC library that we did not write. Its tests are skipped until .ci/grpc-clients has run.</summary>
internal sealed class RealClient : IDisposable
{
    public const string Python = "python3-grpcio";
    public const string Node = "grpc-js";

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly Process _process;
    private readonly Task<string> _errors;

    private RealClient(ProcessStartInfo start)
    {
        _process = Process.Start(start)!;
        _errors = _process.StandardError.ReadToEndAsync();
    }

    public static bool HasPython => Directory.Exists("/usr/lib/python3/dist-packages/grpc");

    private static string NodeModules => Environment.GetEnvironmentVariable("PRAETOR_GRPC_CLIENTS") is { Length: > 0 } given
        ? Path.Combine(given, "node_modules")
        : Repository.PathOf(".artifacts/grpc-clients/node_modules");

    public static RealClient Start(string library, string bootstrap)
    {
        bool isInstalled = library == Python ? HasPython : Directory.Exists(Path.Combine(NodeModules, "@grpc/grpc-js-xds"));
        Assert.SkipUnless(isInstalled, $"needs {library}: .ci/grpc-clients");
        ProcessStartInfo start = library == Python ? new("/usr/bin/python3", [Here("client.py")]) : new("node", [Here("client.cjs")]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        // Neither a proxy of this machine nor another bootstrap may lead it elsewhere.
        start.Environment.Clear();
        start.Environment["NODE_PATH"] = NodeModules;
        start.Environment["GRPC_XDS_BOOTSTRAP_CONFIG"] = bootstrap;
        return new RealClient(start);
    }

    /// <summary>Makes calls over the one channel to a service, and counts the answers. That of a failed call is its status.</summary>
    public async Task<Dictionary<string, int>> CallAsync(string service, int count, string method = "Who", params string[] metadata)
    {
        Dictionary<string, string> pairs = metadata.Select(static pair => pair.Split('=')).ToDictionary(static p => p[0], static p => p[1]);
        var order = new { target = $"xds:///{service}", method = $"/test.Names/{method}", count, metadata = pairs };
        await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(order));
        string? line = await _process.StandardOutput.ReadLineAsync().WaitAsync(s_patience);
        if (line is null)
            Assert.Fail($"the client has ended: {await _errors}");
        return JsonSerializer.Deserialize<Dictionary<string, int>>(line)!;
    }

    /// <summary>The different answers to twenty calls, sorted, with spaces between them.</summary>
    public async Task<string> AnswersAsync(string service, string method = "Who", params string[] metadata) =>
        string.Join(' ', (await CallAsync(service, 20, method, metadata)).Keys.Order(StringComparer.Ordinal));

    /// <summary>Calls until <see cref="AnswersAsync"/> gives these.</summary>
    public async Task UntilAsync(string service, string expected, string method = "Who", params string[] metadata)
    {
        for (long begun = Stopwatch.GetTimestamp(); await AnswersAsync(service, method, metadata) is var answers && answers != expected;)
        {
            Assert.True(Stopwatch.GetElapsedTime(begun) < s_patience, $"{service} is answered by {answers}, not by {expected}");
            await Task.Delay(20);
        }
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static string Here(string name) => Path.GetFullPath(name, Repository.PathOf("tests/Api/Grpc/Proxyless"));
}
