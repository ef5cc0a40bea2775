using System.Globalization;

namespace Praetor.Load.Envoys;

/// <summary>The sizes of the benchmark with connected Envoys.</summary>
/// <param name="Proxies">Connected sidecars. Each is also an instance that others call.</param>
/// <param name="Services">Services, among which the sidecars are divided.</param>
/// <param name="Upstreams">Services that each service calls.</param>
/// <param name="Rate">Instances that change in a second.</param>
/// <param name="Seconds">How long they change.</param>
/// <param name="SettleSeconds">Rest before memory is read. An agent collects its garbage after 10 to 20 s of rest.</param>
/// <param name="RepeatsNode">Every request describes the proxy, and not only the first.</param>
/// <param name="Agents">Client agents, among which the proxies are divided. With none, they connect to the server.</param>
public sealed record EnvoyOptions(
    int Proxies, int Services, int Upstreams, int Rate, int Seconds, int SettleSeconds, bool RepeatsNode, int Agents)
{
    /// <summary>For the usage.</summary>
    public const string Synopsis =
        "[--proxies N] [--services N] [--upstreams N] [--rate N] [--seconds S] [--settle S] [--repeat-node] [--agents N]";

    /// <summary>Parses the arguments behind the binary.</summary>
    /// <exception cref="FormatException">With what is wrong.</exception>
    public static EnvoyOptions Parse(IEnumerable<string> arguments)
    {
        List<string> left = [.. arguments];
        int Take(string name, int otherwise, int min, int max)
        {
            if (left.IndexOf(name) is not (>= 0 and var at))
                return Math.Clamp(otherwise, min, max);
            if (!int.TryParse(left.ElementAtOrDefault(at + 1), CultureInfo.InvariantCulture, out var given) || given < min || given > max)
                throw new FormatException($"{name} must be a number from {min} to {max}");
            left.RemoveRange(at, 2);
            return given;
        }

        var proxies = Take("--proxies", 5000, 10, 50_000);
        var services = Take("--services", proxies / 5, 2, proxies);
        // An instance that changed twice within a second could be back in its old state before a proxy is updated.
        var options = new EnvoyOptions(
            proxies, services, Take("--upstreams", 20, 1, Math.Min(services - 1, 1000)), Take("--rate", proxies / 10, 1, proxies),
            Take("--seconds", 20, 1, 600), Take("--settle", 30, 0, 600), left.Remove("--repeat-node"), Take("--agents", 0, 0, 1000));
        return left.Count == 0 ? options : throw new FormatException($"unknown option {left[0]}");
    }
}
