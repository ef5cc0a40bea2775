using System.Security.Cryptography.X509Certificates;
using System.Text;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.Vault;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Runtime.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.Vault;

/// <summary>A server in memory and a Vault, on one clock. Its authority is not set up yet.</summary>
internal sealed class VaultMesh : IAsyncDisposable
{
    public const string RootToken = "\"Token\":\"t1\"";
    public const string AppRole = """ "AuthMethod":{"Type":"approle","Params":{"role_id":"the-role","secret_id":"the-secret"}} """;

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("praetor-vault-");
    private VaultAuthority? _provider;

    private VaultMesh(MeshServer server, FakeVault vault) => (Server, Vault) = (server, vault);

    public MeshServer Server { get; }

    public FakeVault Vault { get; }

    public RecordedLog Log { get; } = new();

    public ManualTime Time => Server.Time;

    public TestAuthority Authority => Server.Authority;

    public static async Task<VaultMesh> StartAsync()
    {
        MeshServer server = await MeshServer.StartAsync(isSetUp: false);
        await server.Server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        var mesh = new VaultMesh(server, await FakeVault.StartAsync(server.Time));
        mesh.Restart();
        return mesh;
    }

    /// <summary>Gives the server a new provider. Its <c>connect.vault_paths</c> is the folder <c>allowed</c>.</summary>
    /// <param name="own">Its <c>connect.ca_config</c>.</param>
    /// <param name="cloud">The cloud that it runs in. Without one, a request to a cloud fails the test before it is sent.</param>
    public void Restart(string own = "{}", CloudClient? cloud = null)
    {
        _provider?.Dispose();
        var access = new VaultAccess(AuthoritySettings.Read(Encoding.UTF8.GetBytes(own), out _));
        cloud ??= new CloudClient(Time, static _ => null, static (path, _) => throw new FileNotFoundException(path))
        {
            BeforeRequest = static url => Assert.Fail($"a request to {url}"),
        };
        _provider = new VaultAuthority(() => Authority.Now, new VaultPermissions([PathOf("allowed")], access), cloud, Time, Log);
        Authority.Providers[VaultAuthority.Name] = _provider;
    }

    /// <summary>A duty of the current provider.</summary>
    public VaultDuty Duty() => new(Server.Server, _provider!, Authority.Control, Time, Log) { Usable = new("Vault token") };

    /// <summary>A path in the test's directory, whose folders exist.</summary>
    public string PathOf(string name)
    {
        string path = Path.Join(_files.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }

    /// <summary>Writes a file, and returns its path.</summary>
    public string Write(string name, string text)
    {
        File.WriteAllText(PathOf(name), text);
        return PathOf(name);
    }

    public string Settings(string login = RootToken, string root = "root", string signer = "inter/") =>
        $$"""{"Address":"{{Vault.Address}}","CSRMaxPerSecond":0,"RootPKIPath":"{{root}}","IntermediatePKIPath":"{{signer}}",{{login}}}""";

    public Task ConfigureAsync(string login = RootToken, string root = "root") => Authority.ConfigureAsync(Settings(login, root), "vault");

    /// <summary>Returns why settings are refused, without the common beginning.</summary>
    public async Task<string> RefusalAsync(string login) =>
        (await Assert.ThrowsAsync<AuthorityRefusedException>(() => ConfigureAsync(login)))
            .Message.Replace("error configuring provider: ", "", StringComparison.Ordinal);

    public Task<X509Certificate2Collection> LeafAsync() => Server.LeafAsync();

    /// <summary>Returns why no certificate is signed.</summary>
    public async Task<string> LeafRefusalAsync() => (await Assert.ThrowsAsync<SigningRefusedException>(LeafAsync)).Message;

    public async ValueTask DisposeAsync()
    {
        _provider!.Dispose();
        await Server.DisposeAsync();
        await Vault.DisposeAsync();
        _files.Delete(recursive: true);
    }
}
