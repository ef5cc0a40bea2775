using Praetor.Api.Grpc.Xds;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Changes the generated resources of a proxy as its user has asked (dataplane 8, 10). Pure.</summary>
internal static class EnvoyPatches
{
    /// <summary>Applies the overrides, then the extensions. What is left out becomes a problem or a fault of the resources.</summary>
    public static Roles Apply(EnvoyResources resources, PlanEnvoy envoy, PatchedProxy proxy)
    {
        Roles roles = Overrides.Apply(resources, envoy, proxy);
        ExtensionRunner.Apply(resources, envoy, proxy, roles);
        UpgradeTwins.AddTo(resources);
        Overrides.AskForSecretsEarly(resources, EnvoyRelease.Of(proxy.EnvoyVersion));
        return roles;
    }
}

/// <summary>The proxy whose resources are changed.</summary>
/// <param name="Kind">Kind of its registration.</param>
/// <param name="Service">The destination of a sidecar, or the name of a gateway.</param>
/// <param name="EnvoyVersion">Such as 1.35.2; empty if the proxy has not told it.</param>
/// <param name="ConsulVersion">The version of Consul that this agent stands for.</param>
/// <param name="Naming">Null if overrides have their own names.</param>
internal sealed record PatchedProxy(string Kind, string Service, string EnvoyVersion, string ConsulVersion, OverrideNaming? Naming = null);

/// <summary>Returns the name under which an override is sent, given the generated name and its own.</summary>
internal delegate string OverrideNaming(XdsType type, string generated, string own);
