using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.Mesh.Plans;

/// <summary>An extension of Envoy in the state.</summary>
/// <param name="Place">The config entry or registration that has it, and its name.</param>
/// <param name="IsRequired">True if proxies must not run without it.</param>
public sealed record ExtensionUse(string Place, bool IsRequired)
{
    /// <summary>What follows from it, as the title of a list.</summary>
    public string Consequence => IsRequired
        ? "required Envoy extensions, for which built-in proxies close their listeners"
        : "optional Envoy extensions, which built-in proxies do not apply";
}

/// <summary>
/// The built-in proxy applies no extension of Envoy (dataplane 10). One may guard a service, so no call passes where it is required. Pure.
/// </summary>
public static class UnsupportedExtensions
{
    private const string ExtAuthz = "builtin/ext-authz";

    /// <summary>The only extension that the callers of a service apply.</summary>
    private const string Lambda = "builtin/aws/lambda";

    /// <summary>Returns the extensions of all config entries and registrations, the required ones first.</summary>
    public static List<ExtensionUse> In(StateRoot root)
    {
        var found = new List<ExtensionUse>();
        void Add(string owner, IEnumerable<EnvoyExtension>? extensions) =>
            found.AddRange((extensions ?? []).Select(each => new ExtensionUse($"{owner}: {each.Name}", each.Required)));

        foreach (ProxyDefaults entry in root.ConfigEntries.All(ProxyDefaults.Description))
            Add($"{entry.Kind.Name}/{entry.Name}", CentralConfig.ExtensionsOf(entry.EnvoyExtensions));
        foreach (ServiceDefaults entry in root.ConfigEntries.All(ServiceDefaults.Description))
            Add($"{entry.Kind.Name}/{entry.Name}", CentralConfig.ExtensionsOf(entry.EnvoyExtensions));
        foreach (ServiceRecord proxy in root.Catalog.InstancesWhere(static each => each.Kind.Length > 0).Where(CentralConfig.Concerns))
            Add($"service {proxy.Node}/{proxy.Id}", proxy.Proxy?.EnvoyExtensions);
        return [.. found.Where(static use => use.IsRequired), .. found.Where(static use => !use.IsRequired)];
    }

    /// <summary>Reports the extensions of a proxy. Returns true if it must close all its listeners.</summary>
    internal static bool CloseProxy(CentralConfig central, string kind, Action<ProxyProblem> report)
    {
        bool closes = false;
        foreach (EnvoyExtension extension in central.AllExtensions)
        {
            bool isMeant = KindOf(extension) == kind, isNeeded = extension.Required && isMeant;
            ProblemKind ofSkipping = isMeant && extension.Name == ExtAuthz ? ProblemKind.Authorizer : ProblemKind.Configuration;
            ProxyProblem skipped = Skipped(extension.Name) with { Kind = ofSkipping };
            report(isNeeded ? new($"all listeners stay closed: {Lacking(extension.Name)}", ProblemKind.Plan) : skipped);
            closes |= isNeeded;
        }

        return closes;
    }

    /// <summary>Reports the extensions of a service that its callers would apply. Returns true if they must not call it.</summary>
    internal static bool CloseCalls(string service, IReadOnlyList<EnvoyExtensionSettings>? extensions, Action<ProxyProblem> report)
    {
        bool closes = false;
        foreach (EnvoyExtensionSettings extension in (extensions ?? []).Where(static each => each.Name == Lambda))
        {
            report(extension.Required ? ProxyProblem.OfCalls(service, Lacking(extension.Name)) : Skipped(extension.Name));
            closes |= extension.Required;
        }

        return closes;
    }

    /// <summary>True for an extension of a service that its callers apply.</summary>
    internal static bool IsForCallers(EnvoyExtension extension) => extension.Name == Lambda;

    private static ProxyProblem Skipped(string name) => new($"the built-in proxy does not apply the extension {GoQuote.Quote(name)}");

    private static string Lacking(string name) => $"the built-in proxy cannot apply the required extension {GoQuote.Quote(name)}";

    /// <summary>An extension is for sidecars, unless its argument ProxyType names a kind of gateway.</summary>
    private static string KindOf(EnvoyExtension extension)
    {
        // Of several spellings the exact one counts, as for Envoy.
        object? written = CentralConfig.MembersOf(extension.ArgumentsJson)
            .Where(static each => each.Key.Equals("ProxyType", StringComparison.OrdinalIgnoreCase))
            .OrderBy(static each => each.Key != "ProxyType")
            .FirstOrDefault().Value;
        return written is string kind && ServiceKinds.IsGateway(kind) ? kind : ServiceKinds.ConnectProxy;
    }
}
