using System.Globalization;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Checks.Dialing;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>
/// A request as the kubelet writes it. .NET's client would join the lines of a repeated header. Each failure is a
/// <see cref="FormatException"/>. Pure.
/// </summary>
/// <param name="Probe">Has the headers.</param>
/// <param name="Url">What is asked.</param>
/// <param name="Host">The probe's own Host header; empty for that of the URL.</param>
/// <param name="Referer">Empty unless a redirect has led here.</param>
internal sealed record KubeletRequest(KubeletProbe Probe, GoUrl Url, string Host, string Referer)
{
    /// <summary>Headers that are not sent as the probe lists them.</summary>
    private static readonly string[] s_special = ["Host", "User-Agent", "Content-Length", "Transfer-Encoding", "Trailer"];

    public int Port => Url.Port switch
    {
        "" => Url.Scheme == Uri.UriSchemeHttps ? 443 : 80,
        _ when ushort.TryParse(Url.Port, CultureInfo.InvariantCulture, out ushort port) => port,
        _ => throw new FormatException($"invalid port {Url.Port}"),
    };

    /// <summary>Returns the first request. Of a path that is a URL, only path and query count. One that is none is escaped.</summary>
    public static KubeletRequest Of(KubeletProbe probe, HostPort pod)
    {
        string target = GoUrl.TryParse(probe.Path, out GoUrl? given, out _)
            ? TargetOf(given)
            : string.Join('/', probe.Path.Split('/').Select(Uri.EscapeDataString));
        return GoUrl.TryParse($"{probe.Kind}://{pod}{target}", out GoUrl? url, out string error)
            ? new(probe, url, probe.First("Host") ?? "", "")
            : throw new FormatException(error);
    }

    /// <summary>Returns the request that a redirect asks for.</summary>
    public KubeletRequest After(string location)
    {
        if (!GoUrl.TryParse(location, out GoUrl? reference, out string error) || !Url.TryResolve(location, out GoUrl? next, out error))
            throw new FormatException($"failed to parse Location header: {error}");
        bool isDowngrade = Url.Scheme == Uri.UriSchemeHttps && next.Scheme == Uri.UriSchemeHttp;
        return new(Probe, next, reference.Scheme.Length > 0 ? "" : Host, isDowngrade ? "" : $"{Url.WithoutUser()}");
    }

    public byte[] ToBytes()
    {
        if (HttpTarget.RefuseUrl(Url) is { } refusal)
            throw new FormatException(refusal);
        if (Probe.Headers.FirstOrDefault(static header => header.Value.Any(IsForbidden)).Key is { } name)
            throw new FormatException($"invalid header field value for {GoQuote.Quote(name)}");
        return Encoding.UTF8.GetBytes($"GET {TargetOf(Url)} HTTP/1.1\r\n{string.Join("\r\n", HeaderLines())}\r\n\r\n");
    }

    private static bool IsForbidden(char each) => each is (< ' ' and not '\t') or '\x7f';

    private static string TargetOf(GoUrl url) =>
        (url.Path.StartsWith('/') ? "" : "/") + url.Path + (url.Query is null ? "" : $"?{url.Query}");

    /// <summary>Writes <c>x-api-KEY</c> as <c>X-Api-Key</c>.</summary>
    private static string Canonical(string name) => string.Concat(
        name.Select((each, at) => at == 0 || name[at - 1] == '-' ? char.ToUpperInvariant(each) : char.ToLowerInvariant(each)));

    /// <summary>An empty User-Agent or Accept removes that header. Other empty ones are sent.</summary>
    private IEnumerable<string> HeaderLines()
    {
        yield return $"Host: {(Host.Length > 0 ? Host : Url.Host)}";
        if (Probe.UserAgent.Length > 0)
            yield return $"User-Agent: {Probe.UserAgent}";
        string? accept = Probe.First("Accept");
        if (accept is null)
            yield return "Accept: */*";
        foreach ((string given, string value) in Probe.Headers)
        {
            string name = Canonical(given);
            if (!s_special.Contains(name) && !(name == "Accept" && accept is ""))
                yield return $"{name}: {value}";
        }

        if (Referer.Length > 0 && Probe.First("Referer") is null)
            yield return $"Referer: {Referer}";
        if (!"close".Equals(Probe.First("Connection"), StringComparison.OrdinalIgnoreCase))
            yield return "Connection: close";
    }
}
