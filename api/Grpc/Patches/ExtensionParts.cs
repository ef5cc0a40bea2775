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

    public static string ServiceName(Arguments service)
    {
        service.Choice("Namespace", "default", "default");
        service.Choice("Partition", "default", "default");
        return service.NeedText("Name");
    }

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
