using Praetor.Api.Grpc.Xds;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Patches;

/// <summary>A built-in extension with checked arguments (dataplane 10). It fails by a <see cref="FormatException"/>.</summary>
internal abstract class Extension
{
    /// <summary>The service that its filter calls, which must be an upstream of the proxy; null if there is none.</summary>
    public virtual string? Upstream => null;

    /// <summary>True if an extension of this name may refuse calls. An unknown one may.</summary>
    public static bool IsGuard(string name) => name is not (Lambda.Name or OtelAccessLogging.Name or PropertyOverride.Name);

    /// <summary>Reads and checks the arguments. It must not be applied if the findings have a refusal.</summary>
    public static Extension Of(EnvoyExtension written, EnvoyRelease envoy, out Findings findings)
    {
        Arguments arguments = Arguments.Parse(written.ArgumentsJson, envoy);
        findings = arguments.Findings;
        Extension extension = written.Name switch
        {
            Lua.Name => new Lua(arguments),
            Lambda.Name => new Lambda(arguments),
            ExtAuthz.Name => new ExtAuthz(arguments, written.Required),
            OtelAccessLogging.Name => new OtelAccessLogging(arguments),
            PropertyOverride.Name => new PropertyOverride(arguments),
            Wasm.Name => new Wasm(arguments, written.Required),
            _ => throw new FormatException($"name {GoQuote.Quote(written.Name)} is not a built-in extension"),
        };
        if (extension is Lua)
            arguments.Choice("ProxyType", ServiceKinds.ConnectProxy, ServiceKinds.ConnectProxy, ServiceKinds.ApiGateway);
        else if (extension is not Lambda)
            arguments.Choice("ProxyType", ServiceKinds.ConnectProxy, ServiceKinds.ConnectProxy);
        arguments.NoteUnread();
        return extension;
    }

    /// <summary>Changes the resources. After a failure they may be changed in part.</summary>
    /// <param name="resources">What is changed.</param>
    /// <param name="roles">What each resource is for.</param>
    /// <param name="service">The service that has the extension.</param>
    public abstract void Apply(EnvoyResources resources, Roles roles, string service);
}
