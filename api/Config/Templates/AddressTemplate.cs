using Praetor.Api.Config.Sources;
using Praetor.Core.Codec;

namespace Praetor.Api.Config.Templates;

/// <summary>
/// Addresses that may hold templates such as <c>{{ GetPrivateIP }}</c> or <c>{{ GetInterfaceIP "eth0" }}</c> (config 3.1). Plain text passes unchanged. Entry of this room.
/// </summary>
internal static class AddressTemplate
{
    /// <summary>Expands a text and splits it at white space.</summary>
    /// <param name="text">The text.</param>
    /// <param name="host">The machine.</param>
    /// <param name="warn">Receives a warning if the template, or a part of it, finds no address.</param>
    /// <param name="parts">The addresses.</param>
    /// <returns>Null with the parts, or what is wrong.</returns>
    public static string? Expand(string text, HostFacts host, Action<string> warn, out string[] parts)
    {
        string expanded = text;
        parts = [];
        if (text.Contains("{{", StringComparison.Ordinal))
        {
            string phase = "unable to parse template";
            try
            {
                var functions = new AddressFunctions(host);
                IReadOnlyList<TemplateNode> nodes = TemplateParser.Parse(text, AddressFunctions.IsKnown);
                phase = "unable to execute sockaddr input";
                expanded = TemplateRun.Execute(nodes, functions.All, functions.Find, out bool hasGap);
                if (string.IsNullOrWhiteSpace(expanded))
                    warn($"the template {GoQuote.Quote(text)} finds no address on this machine");
                else if (hasGap)
                    warn($"a part of the template {GoQuote.Quote(text)} finds no address on this machine: the result is "
                        + GoQuote.Quote(expanded.Trim()));
            }
            catch (TemplateException wrong)
            {
                string quoted = GoQuote.Quote(text);
                return $"error parsing {quoted}: {phase} {quoted}: template: sockaddr.Parse:1: {wrong.Message}";
            }
        }

        parts = expanded.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return null;
    }
}
