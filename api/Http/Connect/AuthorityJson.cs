using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Http.Connect;

/// <summary>The certificate authority in JSON (mesh 1.3, 1.5). No secret is written.</summary>
internal static partial class AuthorityJson
{
    /// <summary>Answer to all reads until a leader has set the authority up.</summary>
    public const string NotReady = TrustedRoots.NotReady;

    /// <summary>The list of roots.</summary>
    public static void Write(GoJsonWriter json, CertificateAuthority authority, AuthorityRoot active)
    {
        json.BeginObject();
        json.Member("ActiveRootID"u8, active.Id);
        json.Member("TrustDomain"u8, authority.TrustDomain);
        json.Name("Roots"u8);
        json.List(authority.Roots, Write);
        json.EndObject();
    }

    /// <summary>The settings.</summary>
    public static void Write(GoJsonWriter json, AuthorityConfiguration configuration, bool revealsSecrets)
    {
        json.BeginObject();
        json.Member("Provider"u8, configuration.Provider);
        json.Name("Config"u8);
        json.Any(AuthoritySettings.Shown(configuration.Settings.Span, revealsSecrets));
        json.Name("State"u8);
        json.Null();
        json.Member("ForceWithoutCrossSigning"u8, configuration.ForceWithoutCrossSigning);
        json.Member("CreateIndex"u8, configuration.CreateIndex);
        json.Member("ModifyIndex"u8, configuration.ModifyIndex);
        json.EndObject();
    }

    /// <summary>A signed certificate, without its private key, which only the agent has.</summary>
    public static void Write(GoJsonWriter json, IssuedCertificate issued)
    {
        string uri = issued.Identity.ToString();
        json.BeginObject();
        json.Member("SerialNumber"u8, issued.SerialNumber);
        json.Member("CertPEM"u8, issued.Chain);
        switch (issued.Identity.Kind)
        {
            case IdentityKind.Service:
                json.Member("Service"u8, issued.Identity.Name);
                json.Member("ServiceURI"u8, uri);
                break;
            case IdentityKind.Agent:
                json.Member("Agent"u8, issued.Identity.Name);
                json.Member("AgentURI"u8, uri);
                break;
            case IdentityKind.MeshGateway:
                json.Member("Kind"u8, "mesh-gateway");
                json.Member("KindURI"u8, uri);
                break;
            default:
                json.Member("ServerURI"u8, uri);
                break;
        }

        json.Member("ValidAfter"u8, GoTime.Format(issued.ValidAfter));
        json.Member("ValidBefore"u8, GoTime.Format(issued.ValidBefore));
        json.Member("CreateIndex"u8, issued.Index);
        json.Member("ModifyIndex"u8, issued.Index);
        json.EndObject();
    }

    [Mapping(Except = "RotatedOutAt")]
    private static partial void Write(GoJsonWriter json, AuthorityRoot root);
}
