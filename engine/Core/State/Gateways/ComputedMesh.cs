namespace Praetor.Core.State.Gateways;

/// <summary>A <see cref="MeshView"/> that a server has computed for a view, which lacks the tables for it.</summary>
/// <param name="Found">The result.</param>
/// <param name="OfInstances">What the index of its instances includes.</param>
/// <param name="OfLinks">What the index of its links includes.</param>
public sealed record ComputedMesh(MeshView Found, MissingParts OfInstances, MissingParts OfLinks);

/// <summary>The indexes of whole tables that an index includes, because something that it depends on does not exist.</summary>
[Flags]
public enum MissingParts
{
    /// <summary>Everything exists.</summary>
    None = 0,

    /// <summary>A service without instances.</summary>
    Service = 1,

    /// <summary>A service without endpoints in the mesh.</summary>
    Endpoints = 2,
}
