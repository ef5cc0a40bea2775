using System.Globalization;
using System.Text.RegularExpressions;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>A value of <c>-probe</c>: <c>[NAME[,SECONDSs]=]KIND/PORT[/PATH]</c>, then a line for each header (kubernetes 6.3).</summary>
/// <param name="Name">What follows <c>/probe/</c>. Without one of its own, that is its first line.</param>
/// <param name="IsNamed">True if it has one of its own.</param>
/// <param name="Timeout">The limit of a run.</param>
/// <param name="Probe">What to run.</param>
internal sealed partial record ListedProbe(string Name, bool IsNamed, TimeSpan Timeout, KubeletProbe Probe)
{
    /// <summary>The kubelet then has its own, shorter limit.</summary>
    private const int DefaultSeconds = 60;

    /// <exception cref="FormatException">It has another form.</exception>
    public static ListedProbe Parse(string text)
    {
        string[] lines = text.Split('\n');
        GroupCollection parts = FirstLine().Match(lines[0]).Groups;
        if (!ushort.TryParse(parts["port"].Value, CultureInfo.InvariantCulture, out ushort port) || port == 0)
            throw new FormatException($"-probe {GoQuote.Quote(lines[0])} does not begin with http, https, tcp or grpc, / and a port");
        bool isNamed = parts["name"].Success;
        string name = isNamed ? parts["name"].Value : Uri.UnescapeDataString(lines[0]);
        long seconds = parts["seconds"].Success ? long.Parse(parts["seconds"].Value, CultureInfo.InvariantCulture) : DefaultSeconds;
        string kind = parts["kind"].Value;
        string path = kind == "grpc" ? parts["path"].Value : $"/{parts["path"].Value}";
        var probe = new KubeletProbe(kind, port, path, [.. lines.Skip(1).Where(static line => line.Length > 0).Select(HeaderOf)])
        {
            // The kubelet discards a run whose body fails, so that never restarts a container. Nor does it make one ready.
            ForgivesBody = !isNamed || name.EndsWith(".liveness", StringComparison.Ordinal),
        };
        return new(name, isNamed, TimeSpan.FromSeconds(seconds), probe);
    }

    private static KeyValuePair<string, string> HeaderOf(string line)
    {
        string[] parts = line.Split(':', 2);
        return new(parts[0].Trim(), parts[^1].Trim(' ', '\t'));
    }

    [GeneratedRegex(@"^((?<name>[a-z0-9.-]+)(,(?<seconds>[1-9][0-9]{0,9})s)?=)?(?<kind>https?|tcp|grpc)/(?<port>[0-9]+)(/(?<path>.*))?\z")]
    private static partial Regex FirstLine();
}
