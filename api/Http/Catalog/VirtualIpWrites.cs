using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Catalog;

/// <summary>internal/service-virtual-ip: an operator's addresses for a service in the mesh (mesh, virtual IPs). No state.</summary>
internal static class VirtualIpWrites
{
    private const int MaxBodyBytes = 64 * 1024;

    public static async ValueTask SetAsync(ApiRequest request)
    {
        (bool isRead, var given) = await JsonBody.DecodeAsync(request, JsonBody.DecodeFailed, Read, MaxBodyBytes).ConfigureAwait(false);
        if (!isRead)
            return;
        if (given.Datacenter.Length > 0 && given.Datacenter != request.Options.Datacenter && request.Services.Datacenters is { } others)
        {
            await others.ForwardReadAsync(request, given.Datacenter).ConfigureAwait(false);
            return;
        }

        if (VirtualIps.CheckManual(given.Addresses) is { } wrong)
        {
            await request.RespondErrorAsync(500, wrong).ConfigureAwait(false);
            return;
        }

        if (await request.ApplyAsync(request.Authorized(new SetVirtualIps(given.Service, given.Addresses))).ConfigureAwait(false) is { } result)
            await request.RespondJsonAsync(json => Write(json, result)).ConfigureAwait(false);
    }

    private static void Write(GoJsonWriter json, CommandResult result)
    {
        string[] losers = [];
        if (result.Payload is { } payload)
        {
            var reader = new FieldReader(payload);
            losers = reader.TextList() ?? [];
        }

        json.BeginObject();
        json.Member("Found"u8, result.IsApplied);
        json.Name("UnassignedFrom"u8);
        json.List(losers.Length == 0 ? null : losers, WriteName);
        json.EndObject();
    }

    private static void WriteName(GoJsonWriter json, string service)
    {
        json.BeginObject();
        json.Name("ServiceName"u8);
        json.BeginObject();
        json.Member("Name"u8, service);
        json.EndObject();
        json.Member("Peer"u8, "");
        json.EndObject();
    }

    private static (string Service, IReadOnlyList<string> Addresses, string Datacenter) Read(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        string service = "", datacenter = "";
        IReadOnlyList<string> addresses = [];
        if (!json.BeginObject())
            return (service, addresses, datacenter);
        while (json.NextField(out string name))
        {
            if (name == "service")
                service = json.ReadString();
            else if (name == "manualvips")
                addresses = json.ReadStringList() ?? [];
            else if (name == "datacenter")
                datacenter = json.ReadString();
            else
                json.UnknownField();
        }

        return (service, addresses, datacenter);
    }
}
