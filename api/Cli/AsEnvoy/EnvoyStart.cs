using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Api.Hosting;
using Praetor.Api.Logging;
using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Cli.AsEnvoy;

/// <summary>Runs the built-in proxy in Envoy's place, from Envoy's arguments and bootstrap file (mesh 7.4).</summary>
internal static partial class EnvoyStart
{
    private const string UnixScheme = "unix://";

    /// <summary>Time for the answer to the request that has ended the process.</summary>
    private static readonly TimeSpan s_lastAnswer = TimeSpan.FromSeconds(1);

    /// <summary>Returns the exit code.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> words, CliIo io, CancellationToken cancellation)
    {
        if (EnvoyArguments.Parse(words, out EnvoyArguments arguments) is { } wrong)
            return io.Fail($"Error in Envoy's arguments: {wrong}");
        if (arguments.Mode is EnvoyMode.Version or EnvoyMode.Help)
        {
            io.Out.WriteLine($"Praetor v{ProductVersion.Own}: the built-in proxy in Envoy's place");
            if (arguments.Mode == EnvoyMode.Help)
                io.Out.WriteLine($"Usage: {io.ProgramName} -c BOOTSTRAP-FILE [-l LEVEL] [--concurrency THREADS] [--mode serve|validate]");
            return ExitCode.Success;
        }

        EpollLoop.MaxOfProxies = Math.Clamp(arguments.Concurrency ?? int.MaxValue, 1, HostShape.Current.EventLoops);
        BootstrapFile file;
        ConsulClient client;
        try
        {
            file = GoFile.TryReadText(io.PathOf(arguments.ConfigPath), out string json) is { } unreadable
                ? throw new FormatException(unreadable)
                : BootstrapFile.Parse(json);
            if (ConsulClient.Create(SettingsOf(file, io), out client) is { } unusable)
                throw new FormatException(unusable);
        }
        catch (FormatException error)
        {
            return io.Fail($"Error in the bootstrap file {arguments.ConfigPath}: {error.Message}");
        }

        using (client)
        {
            if (file.NodeName.Length > 0)
                client.Headers[ProxyTopics.NodeHeader] = Uri.EscapeDataString(file.NodeName);
            // As with Envoy, standard output is left to access logs.
            using var log = new AgentLog([io.StandardError], arguments.Level, json: false, io.Time);
            log.Start();
            if (io.OwnsProcess)
                new AgentFailures(log.CreateLogger("proxy"), io.Time).TakeOverProcess(log);
            string unused = string.Join(", ", arguments.WithoutEffect.Concat(file.OnlyForEnvoy).Concat(AdminPages.WithoutEffect(file)));
            if (unused.Length > 0)
                NoEffect(log.CreateLogger("proxy"), unused);
            if (arguments.Mode == EnvoyMode.Validate)
                io.Out.WriteLine($"configuration '{arguments.ConfigPath}' OK");
            else
                await ServeAsync(file, client, io.Time, log, cancellation).ConfigureAwait(false);
            return ExitCode.Success;
        }
    }

    private static ClientSettings SettingsOf(BootstrapFile file, CliIo io) => new()
    {
        Address = file.AgentAddress.StartsWith(UnixScheme, StringComparison.Ordinal)
            ? UnixScheme + PlaceOf(file.AgentAddress[UnixScheme.Length..], io)
            : file.AgentAddress,
        GrpcPort = new GrpcPort(file.UsesTls, file.CaPem),
        Token = file.Token,
    };

    /// <summary>
    /// Nomad names its socket <c>alloc/tmp/...</c>, as seen from the root of a container. Under raw_exec, or in an image with another
    /// working directory, that is not below the working directory, but Nomad tells every task where <c>alloc</c> is.
    /// </summary>
    private static string PlaceOf(string socket, CliIo io) =>
        socket.Split('/', 2) is ["alloc", string rest] && io.Environment("NOMAD_ALLOC_DIR") is { } directory
            ? Path.Combine(directory, rest)
            : io.PathOf(socket);

    private static async Task ServeAsync(
        BootstrapFile file, ConsulClient client, TimeProvider time, ILoggerFactory log, CancellationToken cancellation)
    {
        using var meter = new Meter("Praetor");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var proxy = new FedProxy(ProxyFence.None, time, log, meter) { OpensMetricsAddress = false };
        // Apart from the proxy, so that they answer before its first plan, and count for neither its readiness nor its metrics.
        var pages = new MeshProxy(time, log, meter);
        await using (pages.ConfigureAwait(false))
        {
            await pages.ApplyAsync(ProxySetup.OfPages(new AdminPages(proxy, Quit).ListenersOf(file))).ConfigureAwait(false);
            var choice = new ProxyChoice(file.ProxyId, []) { Node = file.NodeName };
            // Envoy does not drain at a signal. To drain, deregister first and wait, as Nomad does for shutdown_delay.
            await new ProxyProcess(client, choice, time, log).ServeAsync(proxy, TimeSpan.Zero, stop.Token).ConfigureAwait(false);
            await pages.DrainAsync(s_lastAnswer).ConfigureAwait(false);
        }

        void Quit() => _ = stop.CancelAsync();
    }

    [LoggerMessage(9390, LogLevel.Warning, "Praetor's built-in proxy runs in Envoy's place, so these have no effect: parts={Parts}")]
    private static partial void NoEffect(ILogger log, string parts);
}
