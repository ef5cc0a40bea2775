using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Patches;

/// <summary>What can be said about overrides and extensions when they are written, without the resources of a proxy. Pure.</summary>
internal static class PatchRules
{
    /// <summary>Returns one line for each broken override and each broken extension, required or not.</summary>
    /// <param name="configJson">Free-form settings of a proxy or of an upstream. Optional.</param>
    /// <param name="extensions">Optional.</param>
    public static List<string> Problems(string? configJson, IReadOnlyList<EnvoyExtension>? extensions)
    {
        var problems = new List<string>();
        void Try(string prefix, Action check)
        {
            try
            {
                check();
            }
            catch (FormatException error)
            {
                problems.Add(prefix + error.Message);
            }
        }

        Try("", () =>
        {
            var config = new OverrideConfig(configJson);
            foreach (OverrideKey key in OverrideKey.All)
                Try(key.ErrorPrefix, () => config.Read(key));
        });
        for (int i = 0; i < extensions?.Count; i++)
        {
            EnvoyExtension extension = extensions[i];
            Try($"invalid EnvoyExtensions[{i}][{GoQuote.Printable(extension.Name)}]: ", () =>
            {
                VersionConstraints.Parse(nameof(extension.ConsulVersion), extension.ConsulVersion);
                VersionConstraints.Parse(nameof(extension.EnvoyVersion), extension.EnvoyVersion);
                Extension.Of(extension);
            });
        }

        return problems;
    }

    /// <summary>
    /// True if the writer needs mesh:write, because code or raw configuration would get into a proxy that holds the keys of a service.
    /// </summary>
    /// <param name="configJson">Free-form settings of a proxy or of an upstream. Optional.</param>
    /// <param name="extensions">Optional.</param>
    public static bool NeedsMeshWrite(string? configJson, IReadOnlyList<EnvoyExtension>? extensions)
    {
        if (extensions?.Any(static extension => extension.Name is Lua.Name or Wasm.Name) == true)
            return true;
        try
        {
            return new OverrideConfig(configJson).HasRawConfiguration;
        }
        catch (FormatException)
        {
            // What cannot be read is not known to be harmless.
            return true;
        }
    }
}
