using System.Text.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Store;

/// <summary>A service on disk, but for its node, which is this one.</summary>
internal static class ServiceJson
{
    public static void Write(Utf8JsonWriter json, ServiceRecord service)
    {
        json.TextIfAny("Kind", service.Kind);
        json.WriteString("ID", service.Id);
        json.WriteString("Service", service.Name);
        json.TextList("Tags", service.Tags);
        json.TextIfAny("Address", service.Address);
        json.Map("TaggedAddresses", service.TaggedAddresses, static (writer, name, address) => writer.Object(name, address, static (members, value) =>
        {
            members.WriteString("Address", value.Address);
            members.WriteNumber("Port", value.Port);
        }));
        json.Map("Meta", service.Meta, static (writer, key, value) => writer.WriteString(key, value));
        // An older release reads only this one.
        json.IntIfAny("Port", service.Port);
        json.Objects("Ports", service.Ports, WritePort);
        json.TextIfAny("SocketPath", service.SocketPath);
        json.WriteStartObject("Weights");
        json.WriteNumber("Passing", service.Weights.Passing);
        json.WriteNumber("Warning", service.Weights.Warning);
        json.WriteEndObject();
        json.FlagIfSet("EnableTagOverride", service.EnableTagOverride);
        json.Object("Locality", service.Locality, static (writer, locality) =>
        {
            writer.WriteString("Region", locality.Region);
            writer.WriteString("Zone", locality.Zone);
        });
        json.Object("Proxy", service.Proxy, ProxyJson.Write);
        json.FlagIfSet("ConnectNative", service.ConnectNative);
    }

    public static void WritePort(Utf8JsonWriter json, ServicePort port)
    {
        json.WriteString("Name", port.Name);
        json.WriteNumber("Port", port.Port);
        json.FlagIfSet("Default", port.IsDefault);
    }

    public static ServicePort ReadPort(JsonElement json) => new(json.Text("Name"), json.Int("Port"), json.Flag("Default"));

    public static ServiceRecord Read(JsonElement json) => ReadWithoutPorts(json).WithPorts(json.List("Ports", ReadPort));

    private static ServiceRecord ReadWithoutPorts(JsonElement json) => new()
    {
        Kind = json.Text("Kind"),
        Id = json.Text("ID"),
        Name = json.Text("Service"),
        Tags = json.TextList("Tags"),
        Address = json.Text("Address"),
        TaggedAddresses = json.Map("TaggedAddresses", static address => new ServiceAddress(address.Text("Address"), address.Int("Port"))),
        Meta = json.Map("Meta", static value => value.GetString() ?? ""),
        Port = json.Int("Port"),
        SocketPath = json.Text("SocketPath"),
        Weights = json.Child("Weights") is { } weights ? new ServiceWeights(weights.Int("Passing"), weights.Int("Warning")) : ServiceWeights.Default,
        EnableTagOverride = json.Flag("EnableTagOverride"),
        Locality = json.Child("Locality") is { } locality ? new Locality(locality.Text("Region"), locality.Text("Zone")) : null,
        // Consul writes an empty proxy for every service.
        Proxy = json.Child("Proxy") is { } proxy && (json.Text("Kind").Length > 0 || json.Child("Connect") is null)
            ? ProxyJson.Read(proxy)
            : null,
        ConnectNative = json.Child("Connect")?.Flag("Native") ?? json.Flag("ConnectNative"),
    };
}
