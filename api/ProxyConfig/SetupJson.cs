using System.Runtime.InteropServices;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Proxy;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.ProxyConfig;

/// <summary>A setup as bytes, to keep it. They contain private keys.</summary>
internal static class SetupJson
{
    public static byte[] Write(ProxySetup setup) => CompactJson.BytesOf(json =>
    {
        json.BeginObject();
        json.Name("Plan"u8);
        PlanJson.Write(json, setup.Plan);
        json.Name("Roots"u8);
        json.StringListOrEmpty(setup.Roots);
        json.Name("Certificates"u8);
        json.BeginObject();
        foreach ((string name, ProxyCertificate certificate) in setup.Certificates)
        {
            json.Name(name);
            json.BeginObject();
            json.Member("Chain"u8, certificate.ChainPem);
            json.Member("Key"u8, certificate.KeyPem);
            json.EndObject();
        }

        json.EndObject();
        json.EndObject();
    });

    /// <summary>Throws if the bytes are damaged.</summary>
    public static ProxySetup Read(byte[] bytes)
    {
        using var json = JsonDocument.Parse(bytes);
        JsonElement setup = json.RootElement;
        return new ProxySetup(PlanReader.Read(JsonMarshal.GetRawUtf8Value(setup.GetProperty("Plan"))), [.. setup.Field("Roots").Elements().Select(static root => root.AsText())],
            setup.Field("Certificates").Members().ToDictionary(static each => each.Name, static each => new ProxyCertificate(each.Value.Text("Chain"), each.Value.Text("Key"))));
    }
}
