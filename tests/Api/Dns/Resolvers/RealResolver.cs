using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Sockets;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Dns.Resolvers;

/// <summary>
/// Debian's BIND or unbound, which forwards zones to an agent. It sends from a loopback address, validates nothing and knows no root
/// server, so no query leaves the machine.
/// </summary>
internal sealed class RealResolver : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process _process;

    /// <param name="program">named or unbound.</param>
    /// <param name="agent">Gets all queries.</param>
    /// <param name="zones">A resolver refuses records from outside the zone that it has forwarded.</param>
    /// <param name="leastTtl">Seconds for which BIND keeps a record at least.</param>
    public RealResolver(string program, IPEndPoint agent, string[] zones, int leastTtl)
    {
        bool isBind = program == "named";
        string config = Path.Combine(_directory.Path, "config");
        File.WriteAllText(Path.Combine(_directory.Path, "hints"), $". 3600 NS root.invalid.\nroot.invalid. 3600 A {agent.Address}\n");
        File.WriteAllText(config, isBind ? BindConfig(agent, zones, leastTtl) : UnboundConfig(agent, zones));
        string[] arguments = isBind ? ["-g", "-4", "-n", "1", "-c", config] : ["-d", "-c", config];
        _process = Process.Start(new ProcessStartInfo(PathOf(program), arguments) { RedirectStandardError = true })!;
        _process.ErrorDataReceived += (_, line) =>
        {
            _log.Enqueue(line.Data ?? "");
            if (line.Data is null)
                _ready.TrySetException(new IOException($"{program} has ended: {Log}"));
            else if (line.Data.EndsWith(" running", StringComparison.Ordinal) || line.Data.Contains("start of service"))
                _ready.TrySetResult();
        };
        _process.BeginErrorReadLine();
    }

    /// <summary>BIND listens only on the addresses of interfaces, so the port must be free on this one.</summary>
    public IPEndPoint EndPoint { get; } = FreeEndPoint();

    public Task Ready => _ready.Task.WaitAsync(TimeSpan.FromSeconds(60));

    /// <summary>The last lines, which say why an answer was refused.</summary>
    public string Log => string.Join('\n', _log.TakeLast(20));

    public static string PathOf(string program) => $"/usr/sbin/{program}";

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _directory.Dispose();
    }

    /// <summary>Below the ports that the kernel hands out, so no other test takes it before the resolver does.</summary>
    private static IPEndPoint FreeEndPoint()
    {
        while (true)
        {
            var point = new IPEndPoint(IPAddress.Loopback, Random.Shared.Next(25_000, 32_000));
            try
            {
                (Socket udp, Socket tcp) = BoundSockets.Bind(point);
                udp.Dispose();
                tcp.Dispose();
                return point;
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Another program has it.
            }
        }
    }

    private string BindConfig(IPEndPoint agent, string[] zones, int leastTtl)
    {
        string forward = $"forward only; forwarders {{ {agent.Address} port {agent.Port}; }};";
        return $$"""
            options {
              directory "{{_directory.Path}}"; pid-file none; session-keyfile none;
              listen-on port {{EndPoint.Port}} { 127.0.0.1; }; listen-on-v6 { none; }; query-source address 127.0.0.1;
              dnssec-validation no; empty-zones-enable no; servfail-ttl 0; max-cache-size 8m; min-cache-ttl {{leastTtl}};
              {{forward}}
            };
            controls { };
            zone "." { type hint; file "hints"; };
            {{string.Join('\n', zones.Select(zone => $"zone \"{zone}\" {{ type forward; {forward} }};"))}}
            """;
    }

    private string UnboundConfig(IPEndPoint agent, string[] zones) => $"""
        server:
          directory: "{_directory.Path}"
          chroot: ""
          username: ""
          pidfile: ""
          use-syslog: no
          interface: 127.0.0.1@{EndPoint.Port}
          outgoing-interface: 127.0.0.1
          do-ip6: no
          do-not-query-localhost: no
          root-hints: "hints"
          module-config: "iterator"
          unblock-lan-zones: yes
          local-zone: "8.b.d.0.1.0.0.2.ip6.arpa." nodefault
        remote-control:
          control-enable: no
        {string.Concat(zones.Append(".").Select(zone => $"forward-zone:\n name: {zone}\n forward-addr: {agent.Address}@{agent.Port}\n"))}
        """;
}
