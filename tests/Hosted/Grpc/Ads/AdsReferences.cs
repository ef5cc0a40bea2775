using Google.Protobuf;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>Finds the secrets and routes that an encoded cluster or listener gets over ADS. They are known by their shape.</summary>
internal static class AdsReferences
{
    private const int AdsField = 3;
    private const int EdsConfigField = 3;

    /// <summary>The name of the endpoints that a cluster asks for: its service name, or else its own. Null for none.</summary>
    public static string? EndpointsOf(ByteString cluster) =>
        FieldsOf(cluster) is var fields && fields.Find(static field => field.Number == EdsConfigField).Bytes is { } source
            ? (FieldsOf(source) is [_, (2, var name)] ? name : fields[0].Bytes).ToStringUtf8()
            : null;

    public static IEnumerable<(XdsType Type, string Name)> In(ByteString message, XdsType owner) => FieldsOf(message) switch
    {
        [(1, var name), (2, var source)] when IsAds(source) => [(XdsType.Secret, name.ToStringUtf8())],
        [(1, var source), (2, var name)] when owner == XdsType.Listener && IsAds(source) => [(XdsType.Route, name.ToStringUtf8())],
        var fields => fields.SelectMany(field => In(field.Bytes, owner)),
    };

    private static bool IsAds(ByteString source) => FieldsOf(source) is [(AdsField, { IsEmpty: true }), ..];

    /// <summary>Returns the fields that have a length, by number; none if the bytes are no message.</summary>
    private static List<(int Number, ByteString Bytes)> FieldsOf(ByteString message)
    {
        List<(int Number, ByteString Bytes)> fields = [];
        using CodedInputStream input = message.CreateCodedInput();
        try
        {
            for (uint tag; (tag = input.ReadTag()) != 0;)
            {
                if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited)
                    fields.Add((WireFormat.GetTagFieldNumber(tag), input.ReadBytes()));
                else
                    input.SkipLastField();
            }
        }
        catch (InvalidProtocolBufferException)
        {
            return [];
        }

        return [.. fields.OrderBy(static field => field.Number)];
    }
}
