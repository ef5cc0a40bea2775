using System.Text;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Cli.Commands.Connect.Redirect;

/// <summary>Puts a <see cref="Redirection"/> into force: with nftables, or else with iptables. It replaces an earlier one in one step, and leaves other rules alone.</summary>
/// <param name="networkNamespace">Path of a network namespace; empty for that of this process.</param>
internal sealed class Firewall(string networkNamespace)
{
    private const string Inbound = "CONSUL_PROXY_INBOUND";
    private const string Outbound = "CONSUL_PROXY_OUTPUT";

    /// <summary>Like --syn. The kernel takes a connection from before the first rule for a new one, and redirecting it would break it silently: that of the proxy to its agent, too.</summary>
    private const string Opening = "tcp flags & (syn | ack) == syn";

    /// <summary>Returns null or the errors of both tools.</summary>
    public async Task<string?> ApplyAsync(Redirection rules, CancellationToken cancellation)
    {
        if (await RunAsync(["nft", "-f", "/dev/stdin"], ForNftables(rules), cancellation).ConfigureAwait(false) is not { } first)
            return null;
        bool isHooked = await RunAsync(["iptables", "-w", "-t", "nat", "-C", "OUTPUT", "-j", Outbound], [], cancellation).ConfigureAwait(false) is null;
        return await RunAsync(["iptables-restore", "-w", "--noflush"], ForIptables(rules, isHooked), cancellation).ConfigureAwait(false) is { } second ? $"{first}; {second}" : null;
    }

    private static string[] ForNftables(Redirection rules) =>
    [
        // Deleting a table fails unless it exists.
        "add table ip praetor",
        "delete table ip praetor",
        "table ip praetor {",
        "chain inbound {",
        "type nat hook prerouting priority -100;",
        .. rules.InboundPorts.Select(static port => $"tcp dport {port.Replace(':', '-')} return"),
        $"{Opening} redirect to :{rules.InboundPort}",
        "}",
        "chain outbound {",
        "type nat hook output priority -100;",
        .. DnsProtocols(rules).Select(protocol => rules.DnsPort.Length > 0
            ? $"ip daddr {rules.DnsAddress} {protocol} dport 53 dnat to {rules.DnsAddress}:{rules.DnsPort}"
            : $"{protocol} dport 53 dnat to {rules.DnsAddress}"),
        .. rules.Users.Select(static user => $"meta skuid \"{user}\" return"),
        .. rules.Networks.Select(static network => $"ip daddr {network} return"),
        .. rules.OutboundPorts.Select(static port => $"tcp dport {port.Replace(':', '-')} return"),
        $"{Opening} redirect to :{rules.OutboundPort}",
        "}",
        "}",
    ];

    private static string[] ForIptables(Redirection rules, bool isHooked) =>
    [
        "*nat",
        $":{Inbound} - [0:0]",
        $":{Outbound} - [0:0]",
        .. isHooked ? [] : new[] { $"-A PREROUTING -j {Inbound}", $"-A OUTPUT -j {Outbound}" },
        .. rules.InboundPorts.Select(static port => $"-A {Inbound} -p tcp --dport {port} -j RETURN"),
        $"-A {Inbound} -p tcp --syn -j REDIRECT --to-ports {rules.InboundPort}",
        .. DnsProtocols(rules).Select(protocol => rules.DnsPort.Length > 0
            ? $"-A {Outbound} -d {rules.DnsAddress} -p {protocol} --dport 53 -j DNAT --to-destination {rules.DnsAddress}:{rules.DnsPort}"
            : $"-A {Outbound} -p {protocol} --dport 53 -j DNAT --to-destination {rules.DnsAddress}"),
        .. rules.Users.Select(static user => $"-A {Outbound} -m owner --uid-owner {user} -j RETURN"),
        .. rules.Networks.Select(static network => $"-A {Outbound} -d {network} -j RETURN"),
        .. rules.OutboundPorts.Select(static port => $"-A {Outbound} -p tcp --dport {port} -j RETURN"),
        $"-A {Outbound} -p tcp --syn -j REDIRECT --to-ports {rules.OutboundPort}",
        "COMMIT",
    ];

    private static string[] DnsProtocols(Redirection rules) => rules.DnsAddress.Length > 0 ? ["udp", "tcp"] : [];

    /// <summary>Returns null, or what a failed tool has printed.</summary>
    private async Task<string?> RunAsync(string[] words, string[] script, CancellationToken cancellation)
    {
        try
        {
            ChildProcess tool = ChildProcess.Start(new ChildCommand(networkNamespace.Length > 0 ? ["nsenter", $"--net={networkNamespace}", "--", .. words] : words)
            {
                Input = Encoding.UTF8.GetBytes(string.Join('\n', script) + "\n"),
            });
            await using (tool.ConfigureAwait(false))
            {
                using var output = new StreamReader(tool.Output, leaveOpen: true);
                string printed = await output.ReadToEndAsync(cancellation).ConfigureAwait(false);
                return await tool.WaitForExitAsync(cancellation).ConfigureAwait(false) == 0 ? null : $"{words[0]}: {printed.Trim()}";
            }
        }
        catch (ChildStartException missing)
        {
            return missing.Message;
        }
    }
}
