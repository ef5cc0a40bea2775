using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Names a TLS certificate and its private key in files on the machine of an API gateway, for the gateway's listeners to refer to. The key
/// never reaches the servers, which therefore do not check the files. The built-in proxy reloads renewed files; Envoy does so only after a
/// rename in their directory (mesh 4.11).
/// </summary>
public sealed partial class FileSystemCertificate() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<FileSystemCertificate> Description = new("file-system-certificate", EntryRights.Mesh, Fields);

    /// <summary>
    /// The path of a PEM file with the certificate, followed by its intermediates. For a gateway that runs inside the agent, it must be
    /// below a directory of <c>connect.proxy_paths</c>.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Certificate { get; internal set; } = "";

    /// <summary>
    /// The path of a PEM file with the certificate's private key. For a gateway that runs inside the agent, it must be below a directory of
    /// <c>connect.proxy_paths</c>.
    /// </summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public string PrivateKey { get; internal set; } = "";

    internal override void Validate(EntryProblems problems) => problems.AddIf(Name.Length == 0, "Name is required");
}
