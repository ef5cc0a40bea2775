using System.Globalization;
using System.Text;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>The content of a resource. The model of Envoy learns it from the bytes alone.</summary>
/// <param name="Type">Its type.</param>
/// <param name="Name">Its name.</param>
/// <param name="Revision">Stands for all settings. Envoy refuses a negative one.</param>
/// <param name="Child">The endpoints of a cluster or the route of a listener, or nothing.</param>
/// <param name="Cluster">Where a listener or a route sends its traffic, or nothing.</param>
internal sealed record ModelResource(XdsType Type, string Name, int Revision, string Child = "", string Cluster = "")
{
    public bool IsBad => Revision < 0;

    public static ModelResource Decode(XdsResource resource)
    {
        string[] parts = Encoding.UTF8.GetString(resource.Bytes.Span).Split('|');
        return new(resource.Type, parts[0], int.Parse(parts[1], CultureInfo.InvariantCulture), parts[2], parts[3]);
    }

    public XdsResource Encode(bool namesChildren = true) => new(
        Type,
        Name,
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Name}|{Revision}|{Child}|{Cluster}")),
        namesChildren && Child.Length > 0 ? [Child] : []);
}
