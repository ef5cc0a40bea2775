using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Patches;

/// <summary>What can be said about overrides and extensions when they are written, without the resources of a proxy. Pure.</summary>
internal static class PatchRules
{
    /// <summary>Returns what is wrong with an override or an extension, required or not; null if nothing is.</summary>
    public static string? Problem(ProxyPatch patch)
    {
        string prefix = "";
        try
        {
            if (patch.Extension is { } extension)
            {
                prefix = $"invalid EnvoyExtensions[{patch.Index}][{GoQuote.Printable(extension.Name)}]: ";
                VersionConstraints.Parse(nameof(extension.ConsulVersion), extension.ConsulVersion);
                VersionConstraints.Parse(nameof(extension.EnvoyVersion), extension.EnvoyVersion);
                Extension.Of(extension, EnvoyRelease.Any, out Findings findings);
                if (findings.Unknown is [string unknown, ..])
                    throw new FormatException(unknown);
                return findings.Refusal is { } refusal ? patch.Place + prefix + refusal : null;
            }

            var config = new OverrideConfig(patch.ConfigJson);
            foreach (OverrideKey key in OverrideKey.All)
            {
                prefix = key.ErrorPrefix;
                // Only listeners of HTTP get the tracing, so a proxy without any may have run with a wrong one.
                if (config.Read(key) is { } message && key != OverrideKey.Tracing
                    && OverrideCompletion.Complete(key.Type, message) is { } fault)
                    throw new FormatException(fault);
            }

            return null;
        }
        catch (FormatException error)
        {
            return patch.Place + prefix + error.Message;
        }
    }
}
