using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Manual.Generator;
using Praetor.Core.Mesh.Entries;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>Sends the example of each page of fields to a client agent, with the command that its page names.</summary>
public sealed class ExampleTests(SharedCluster cluster) : IClassFixture<SharedCluster>
{
    /// <summary>Users cannot write the kinds that are left out.</summary>
    public static TheoryData<string> Kinds =>
        [.. EntryKinds.All.Select(static kind => kind.Name).Except(["bound-api-gateway", "sameness-group"])];

    [Theory]
    [InlineData("service")]
    [InlineData("check")]
    public async Task The_example_of_a_registration_is_accepted(string page) =>
        Assert.Equal("", await ErrorAsync("services", "register", page));

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_example_of_a_config_entry_is_accepted(string kind)
    {
        // It sets the protocol http, which routers and splitters need.
        Assert.Equal("", await ErrorAsync("config", "write", "proxy-defaults"));

        Assert.Equal("", await ErrorAsync("config", "write", kind));
    }

    /// <summary>Runs a command on an example, and returns its error; empty if it succeeds.</summary>
    private async Task<string> ErrorAsync(string command, string subcommand, string example)
    {
        using var folder = new TemporaryDirectory();
        string file = Path.Combine(folder.Path, $"{example}.hcl");
        await File.WriteAllTextAsync(file, WithCertificate(File.ReadAllText(Repository.PathOf($"{FieldPages.Examples}/{example}.hcl"))));
        (int code, _, string error) = await cluster.Client.RunAsync(command, subcommand, file);
        return code == 0 ? "" : $"exit code {code}: {error}";
    }

    /// <summary>Fills in the placeholders of the example that would otherwise show a private key.</summary>
    private static string WithCertificate(string example)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=shop.example.com", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(30));
        return example
            .Replace("<the certificate, as PEM>", certificate.ExportCertificatePem().ReplaceLineEndings(@"\n"), StringComparison.Ordinal)
            .Replace("<its private key, as PEM>", key.ExportPkcs8PrivateKeyPem().ReplaceLineEndings(@"\n"), StringComparison.Ordinal);
    }
}
