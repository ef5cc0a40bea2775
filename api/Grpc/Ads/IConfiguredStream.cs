using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>What an <see cref="OverrideTrial"/> needs of a stream.</summary>
internal interface IConfiguredStream
{
    /// <inheritdoc cref="XdsStream.Configure"/>
    void Configure(
        IReadOnlyList<XdsResource> resources, Func<OlderRoutes, XdsResource?>? standIns = null, IReadOnlyList<string>? unknown = null);

    /// <inheritdoc cref="XdsStream.Held"/>
    string? Held(XdsType type, string name);

    /// <inheritdoc cref="XdsStream.Status"/>
    IReadOnlyList<XdsStatus> Status();
}
