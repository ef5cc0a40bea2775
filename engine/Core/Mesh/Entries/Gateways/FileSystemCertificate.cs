using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>A certificate in files on the machine of an API gateway (mesh 4.11). Nothing is checked: servers cannot read these files.</summary>
public sealed partial class FileSystemCertificate() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<FileSystemCertificate> Description = new("file-system-certificate", EntryRights.Mesh, Fields);

    /// <summary>File with the certificate.</summary>
    [Field(FieldStyle.Shown)] public string Certificate { get; internal set; } = "";

    /// <summary>File with its key.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public string PrivateKey { get; internal set; } = "";

    internal override void Validate(EntryProblems problems) => problems.AddIf(Name.Length == 0, "Name is required");
}
