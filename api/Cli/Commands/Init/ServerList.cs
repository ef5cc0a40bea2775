using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Config;
using Praetor.Core.Codec;
using Praetor.Runtime.Gossip;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A server of a new cluster.</summary>
/// <param name="Host">Its name or address, as the operator gave it.</param>
/// <param name="Address">The address that it binds.</param>
/// <param name="Node">Its node name.</param>
internal sealed record NewServer(string Host, IPAddress Address, string Node)
{
    /// <summary>False if the operator gave an address.</summary>
    public bool IsNamed => ConfigReader.ParseAddress(Host) is null;

    /// <summary>Name of its directory. Windows allows no colon.</summary>
    public string Folder => Host.Replace(':', '-');

    /// <summary>For messages: a name stands with its address.</summary>
    public string Shown => IsNamed ? $"{Host} ({Address})" : Host;

    public static NewServer Of(KnownAgent server) => new(server.Host, GoAddress.Parse(server.Address), server.Node);

    /// <summary>The names of its certificate.</summary>
    public X509Extension Names(string commonName) => CertificateForm.Names(
        [commonName, $"{Node}.{commonName}", "localhost", .. IsNamed ? [Host] : Array.Empty<string>()], [Address, IPAddress.Loopback]);
}

/// <summary>
/// Reads <c>-servers</c>. Only host names and addresses pass, and these mean nothing to HCL, templates, rules, paths or a shell.
/// </summary>
internal static class ServerList
{
    private const int MaxLabel = 63;
    private const int MaxName = 253;
    private const int MaxServers = 25;

    /// <summary>Returns the servers in the given order.</summary>
    /// <exception cref="FormatException">The list cannot form a cluster. The message has the cause and the way out.</exception>
    public static async Task<List<NewServer>> ReadAsync(string list, HostResolver resolve, CancellationToken cancellation)
    {
        string[] hosts = [.. list.Split(',', StringSplitOptions.TrimEntries).Select(Canonical)];
        if (hosts.Length > MaxServers)
        {
            throw new FormatException($"-servers names {hosts.Length} machines, and at most {MaxServers} are allowed: each server slows "
                + "down writes. Name 3, or 5; the other machines run client agents.");
        }

        if (Repeated(hosts) is { } twice)
            throw new FormatException($"{twice} is in -servers twice. Name each server once.");
        if (hosts.Length % 2 == 0)
        {
            throw new FormatException($"{hosts.Length} servers survive no more failures than {hosts.Length - 1}, because a majority must "
                + "remain. Name an odd number: 3, or 5.");
        }

        bool isShort = Repeated([.. hosts.Select(static host => NodeOf(host, isShort: true))]) is null;
        List<NewServer> servers = [];
        foreach (string host in hosts)
            servers.Add(Check(await ReadOneAsync(host, resolve, cancellation) with { Node = NodeOf(host, isShort) }, servers));
        return servers;
    }

    /// <summary>Reads one name or address.</summary>
    public static async Task<NewServer> ReadOneAsync(string given, HostResolver resolve, CancellationToken cancellation)
    {
        string host = Canonical(given);
        return new(host, ConfigReader.ParseAddress(host) ?? await ResolveAsync(host, resolve, cancellation), NodeOf(host, isShort: true));
    }

    /// <summary>Returns a server if it fits the others.</summary>
    public static NewServer Check(NewServer server, List<NewServer> others) =>
        others.Count == MaxServers ? throw new FormatException($"A cluster can have {MaxServers} servers at most.")
        : ProblemOf(server, others) is { } problem ? throw new FormatException(problem)
        : server;

    private static string Canonical(string text)
    {
        if (ConfigReader.ParseAddress(text) is { } address && text.All(static c => char.IsAsciiHexDigit(c) || c is '.' or ':'))
            return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
        string[] labels = text.Split('.');
        // Resolvers take "10.1" and "0x7f" for addresses.
        return text.Length <= MaxName && Array.TrueForAll(labels, IsLabel)
            && !labels[^1].All(char.IsAsciiDigit) && !GoAddress.IsNumeric(text)
            ? text.ToLowerInvariant()
            : throw new FormatException($"{GoQuote.Quote(text)} is neither a host name nor an IP address. {Remedy(text)}.");
    }

    private static string Remedy(string text) => text switch
    {
        _ when GoAddress.Ambiguity(text) is { } reason => reason,
        ['[', .., ']'] => "Leave out the brackets",
        [.., not '.', '.'] => "Leave out the last dot",
        _ => "Use letters, digits, - and dots, without a port, and a comma between two servers",
    };

    public static bool IsLabel(string label) => label.Length is > 0 and <= MaxLabel && label[0] != '-' && label[^1] != '-'
        && label.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-');

    private static string? Repeated(string[] texts) =>
        texts.FirstOrDefault(text => Array.IndexOf(texts, text) != Array.LastIndexOf(texts, text));

    /// <summary>A node name is one label, so that DNS finds it.</summary>
    private static string NodeOf(string host, bool isShort) =>
        ConfigReader.ParseAddress(host) is not null ? "server-" + host.Replace('.', '-').Replace(':', '-')
        : isShort ? host.Split('.')[0]
        : host.Replace('.', '-');

    private static async Task<IPAddress> ResolveAsync(string host, HostResolver resolve, CancellationToken cancellation)
    {
        IReadOnlyList<IPAddress> all;
        try
        {
            all = await resolve(host, cancellation).ConfigureAwait(false);
        }
        catch (IOException unknown)
        {
            throw new FormatException($"{host} does not resolve: {unknown.Message}. Correct the name, or give the address.", unknown);
        }

        bool hasIPv4 = all.Any(static address => address.AddressFamily == AddressFamily.InterNetwork);
        IPAddress[] found = [.. all.Where(address => !hasIPv4 || address.AddressFamily == AddressFamily.InterNetwork).Distinct()];
        return found is [{ } only]
            ? only
            : throw new FormatException($"{host} has {found.Length} addresses. Give the one at which the other agents reach this server.");
    }

    private static string? ProblemOf(NewServer server, List<NewServer> earlier)
    {
        IPAddress address = server.Address;
        if (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) || address.IsIPv6LinkLocal || address.IsIPv6Multicast
            || address.GetAddressBytes() is [>= 224, _, _, _])
            return $"{server.Shown} is no address at which a server can be reached. Give the address of its machine.";
        if (server.Node.Length > MaxLabel)
            return $"The node name {server.Node} is longer than {MaxLabel} characters. Give a shorter name, or the server's address.";
        if (earlier.Find(other => other.Address.Equals(address)) is { } same)
            return $"{same.Host} and {server.Host} are both {address}. Name each server once.";
        if (earlier.Find(other => other.Node == server.Node) is { } namesake)
            return $"{namesake.Host} and {server.Host} would both be the node {server.Node}. Give the address of one of them.";
        return earlier is [{ } first, ..]
            && (first.Address.AddressFamily != address.AddressFamily
                || IPAddress.IsLoopback(first.Address) != IPAddress.IsLoopback(address))
            ? $"{first.Shown} and {server.Shown} cannot reach each other. Give addresses of one network, or correct /etc/hosts."
            : null;
    }
}
