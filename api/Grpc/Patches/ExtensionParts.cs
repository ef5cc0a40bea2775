using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Arguments that several extensions have.</summary>
internal static class ExtensionParts
{
    /// <summary>False for the headers that Envoy lets nobody set or remove.</summary>
    public static bool IsChangeable(string name) => !name.StartsWith(':') && !name.Equals("host", StringComparison.OrdinalIgnoreCase);

    /// <summary>The name of the service that a filter calls; empty if there is none. Consul ignores its namespace and partition.</summary>
    public static string CalledName(Arguments? service)
    {
        if (service is null)
            return "";
        OtherScopes(service).ForEach(scope => service.Remark(scope, "has no effect"));
        return service.Text("Name");
    }

    /// <summary>Those of the arguments Namespace and Partition that are not the default.</summary>
    public static List<string> OtherScopes(Arguments service) =>
        [.. ((string[])["Namespace", "Partition"]).Where(scope => service.Text(scope, "default") != "default")];

    /// <summary>Reads a list of Key and Value; null if it is empty.</summary>
    public static JsonArray? Headers(Arguments parent, string name) => Messages.Repeated(parent.Parts(name).Select(Header));

    /// <summary>Reads the argument RetryPolicy; null if there is none.</summary>
    public static JsonObject? RetryPolicy(Arguments parent)
    {
        if (parent.Part("RetryPolicy") is not { } policy)
            return null;
        // -1 asks for Envoy's default.
        long? retries = policy.Number("NumRetries", least: -1);
        return Message(("retryBackOff", BackOff(policy.Part("RetryBackOff"))), ("numRetries", retries < 0 ? null : retries));
    }

    private static JsonObject Header(Arguments header)
    {
        string key = header.NeedText("Key"), value = header.Text("Value");
        // Envoy would refuse the listener.
        if (!HeaderChanges.IsLine(key + value))
            throw header.Error("Key", "and Value must be one line each");
        value = header.Findings.Formats.OfHeader(value);
        header.Refuse("Key", !IsChangeable(key) ? "must not be Host or begin with a colon"
            : Math.Max(Encoding.UTF8.GetByteCount(key), Encoding.UTF8.GetByteCount(value)) > HeaderOptions.MaxLength
                ? $"and Value must have at most {HeaderOptions.MaxLength} bytes each"
            : null);
        return Message(("key", key), ("value", value));
    }

    private static JsonObject? BackOff(Arguments? backOff)
    {
        if (backOff is null)
            return null;
        long first = backOff.Duration("BaseInterval") ?? GoDuration.Second;
        long? most = backOff.Duration("MaxInterval");
        if (first < GoDuration.Second / 1000)
            throw backOff.Error("BaseInterval", "must be at least 1ms");
        if (most < first)
            throw backOff.Error("MaxInterval", "must not be less than BaseInterval");
        return Message(("baseInterval", Messages.Seconds(first)), ("maxInterval", Messages.Seconds(most)));
    }
}
