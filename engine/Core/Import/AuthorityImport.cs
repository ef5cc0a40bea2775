using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Mesh;

namespace Praetor.Core.Import;

/// <summary>Settings, roots and private keys of the certificate authority (consul-snapshot 4.14).</summary>
internal sealed partial class AuthorityImport(ImportContext context)
{
    /// <summary>Each rotation adds a root for some days. All of them are parsed, and stored in one record.</summary>
    private const int MaxRecords = 1000;

    /// <summary>Their <see cref="AuthorityRoot.TrustedUntil"/> is the time of the rotation, until the settings are known.</summary>
    private readonly List<AuthorityRoot> _roots = [];
    private AuthorityConfiguration? _configuration;
    private string _clusterId = "";

    /// <summary>All private keys, in PEM. Secret.</summary>
    public List<string> Keys { get; } = [];

    public long LastSerialNumber { get; set; }

    public void AddKey(PackMap from) => Keys.Add(from.Without("ID", "RootCert", "IntermediateCert").Text("PrivateKey"));

    public void AddRoot(PackMap from)
    {
        context.Claim("root ID", from.Required("ID"));
        context.Raise("connect-ca-roots", from.ModifyIndex);
        _roots.Add(ReadRoot(from));
    }

    [Mapping]
    private static partial AuthorityRoot ReadRoot(PackMap from);

    private static string CertificateOfRoot(PackMap from) => WithNewline(from.Text("RootCert"));

    private static string[] IntermediatesOfRoot(PackMap from) => Array.ConvertAll(from.Texts("IntermediateCerts") ?? [], WithNewline);

    public void Configure(PackMap from)
    {
        if (from.Text("Provider") is not { Length: > 0 } provider)
            return;
        _clusterId = CatalogKey.Lower(from.Text("ClusterID"));
        _configuration = new AuthorityConfiguration(provider, Encoding.UTF8.GetBytes(from.Json("Config") ?? "{}"), from.Flag("ForceWithoutCrossSigning"), from.CreateIndex, from.ModifyIndex);
    }

    public void Finish()
    {
        if (_roots.Count + Keys.Count > MaxRecords)
            throw new InvalidDataException($"the certificate authority has more than {MaxRecords} roots and keys");
        if (_configuration is null || !Guid.TryParseExact(_clusterId, "D", out _) || _roots.Count(static root => root.IsActive) != 1)
        {
            context.Report.LeftOut.Add("records of a certificate authority without settings, cluster ID or active root", count: _roots.Count + Keys.Count + (_configuration is null ? 0 : 1));
            return;
        }

        TimeSpan trusted = 2 * _configuration.Values.LeafTtl.Duration();
        long rootsIndex = context.IndexOf("connect-ca-roots");
        context.State.Root = context.State.Root with
        {
            CertificateAuthority = new CertificateAuthority
            {
                ClusterId = _clusterId,
                Configuration = _configuration,
                Roots = _roots.ConvertAll(root => root with { TrustedUntil = root.IsActive ? null : root.NotAfter - root.TrustedUntil > trusted ? root.TrustedUntil + trusted : root.NotAfter }),
                NextSerialNumber = LastSerialNumber + 1,
                Index = Math.Max(rootsIndex, _configuration.ModifyIndex),
                RootsIndex = rootsIndex,
            },
        };
    }

    /// <summary>Certificates are joined to chains.</summary>
    private static string WithNewline(string pem) => pem.EndsWith('\n') ? pem : pem + "\n";
}
