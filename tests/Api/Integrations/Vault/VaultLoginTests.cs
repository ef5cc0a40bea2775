using System.Text;
using Praetor.Api.Integrations.Vault;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Integrations.Vault;

/// <summary>The auth methods of Vault, and the files that they may send (mesh 1.2).</summary>
public sealed class VaultLoginTests
{
    private const string Outside = "is not below /run/secrets or a directory of connect.vault_paths, or a link leads out of them";

    [Theory]
    [InlineData("approle", """{"role_id":"r","secret_id":"s"}""", """login {"role_id":"r","secret_id":"s"}""")]
    [InlineData("approle", """{"role_id_file_path":"FILE"}""", """login {"role_id":"from-file"}""")]
    [InlineData("approle", """{"role_id":"r","secret_id_file_path":"FILE"}""", """login {"role_id":"r","secret_id":"from-file"}""")]
    [InlineData("jwt", """{"role":"r","jwt":"j","path":"/unused"}""", """login {"jwt":"j","role":"r"}""")]
    [InlineData("kubernetes", """{"role":"r","token_path":"FILE"}""", """login {"jwt":"from-file","role":"r"}""")]
    [InlineData("userpass", """{"username":"u","password":"p"}""", """login/u {"password":"p","username":"u"}""")]
    [InlineData("ldap", """{"username":"u","password":"p"}""", """login/u {"password":"p","username":"u"}""")]
    [InlineData("oci", """{"role":"r","request_headers":{"a":["b"]}}""", """login/r {"request_headers":{"a":["b"]},"role":"r"}""")]
    [InlineData("github", """{"token":"t"}""", """login {"token":"t"}""")]
    [InlineData("cert", "null", "login {}")]
    public async Task A_server_logs_in(string type, string parameters, string login)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string file = mesh.Write("allowed/secret", "from-file\n");

        await mesh.ConfigureAsync(Method(type, parameters.Replace("FILE", file, StringComparison.Ordinal)));

        Assert.Equal([$"auth/{type}/{login}"], mesh.Vault.Logins);
    }

    [Fact]
    public async Task MountPath_names_where_the_auth_method_is()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();

        await mesh.ConfigureAsync(""" "AuthMethod":{"Type":"jwt","MountPath":"corp/jwt/","Params":{"jwt":"j"}} """);

        Assert.Equal(["""auth/corp/jwt/login {"jwt":"j"}"""], mesh.Vault.Logins);
    }

    [Theory]
    [InlineData("approle", "AuthMethod.Params has no role_id_file_path")]
    [InlineData("jwt", "AuthMethod.Params has no path")]
    [InlineData("userpass", "AuthMethod.Params has no username")]
    [InlineData("token", "auth method \"token\" is not supported: set Token instead of AuthMethod")]
    [InlineData("other", "auth method \"other\" is not supported")]
    public async Task An_incomplete_login_is_refused(string type, string text)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();

        Assert.Equal(text, await mesh.RefusalAsync(Method(type, "{}")));
    }

    [Theory]
    [InlineData("password")]
    [InlineData("secret_key")]
    [InlineData("session_token")]
    [InlineData("web_identity_token")]
    [InlineData("iam_request_headers")]
    [InlineData("pkcs7")]
    public void The_secrets_of_logins_are_not_shown(string name)
    {
        byte[] stored = Encoding.UTF8.GetBytes($"{{{Method("any", $$"""{"{{name}}":"s3cret"}""")}}}");

        Assert.DoesNotContain("s3cret", CompactJson.Of(json => json.Any(AuthoritySettings.Shown(stored))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "AuthMethod":{"Type":"jwt","Params":{"path":"FILE"}} """)]
    [InlineData(""" "AuthMethod":{"Type":"kubernetes","Params":{"role":"r","token_path":"FILE"}} """)]
    [InlineData(""" "AuthMethod":{"Type":"approle","Params":{"role_id_file_path":"FILE"}} """)]
    [InlineData(""" "AuthMethod":{"Type":"approle","Params":{"role_id":"r","secret_id_file_path":"FILE"}} """)]
    [InlineData(""" "Token":"t1","CertFile":"FILE" """)]
    [InlineData(""" "Token":"t1","CertFile":"ALLOWED","KeyFile":"FILE" """)]
    public async Task No_setting_uses_a_file_outside_the_allowed_directories(string login)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string file = mesh.Write("key", "private");
        login = login.Replace("ALLOWED", mesh.Write("allowed/certificate", "public"), StringComparison.Ordinal);

        Assert.Equal($"the file \"{file}\" {Outside}", await mesh.RefusalAsync(login.Replace("FILE", file, StringComparison.Ordinal)));
        Assert.Empty(mesh.Vault.Requests);
    }

    [Theory]
    [InlineData("allowed/../key")]
    [InlineData("allowed-too/key")]
    [InlineData("allowed/to-file")]
    [InlineData("allowed/to-folder/key")]
    [InlineData("allowed/to-nothing")]
    [InlineData("to-allowed/key")]
    [InlineData("missing")]
    public async Task No_path_or_link_leads_out_of_an_allowed_directory(string name)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        mesh.Write("allowed-too/key", "private");
        mesh.Write("allowed/key", "public");
        File.CreateSymbolicLink(mesh.PathOf("allowed/to-file"), mesh.Write("key", "private"));
        File.CreateSymbolicLink(mesh.PathOf("allowed/to-folder"), "..");
        File.CreateSymbolicLink(mesh.PathOf("allowed/to-nothing"), "../missing");
        File.CreateSymbolicLink(mesh.PathOf("to-allowed"), "allowed");

        Assert.EndsWith(Outside, await mesh.RefusalAsync(Jwt(mesh.PathOf(name))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Links_within_an_allowed_directory_are_followed_as_Kubernetes_makes_them()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        mesh.Write("real/..2026/token", "linked");
        File.CreateSymbolicLink(mesh.PathOf("allowed"), "real");
        File.CreateSymbolicLink(mesh.PathOf("real/..data"), "..2026");
        File.CreateSymbolicLink(mesh.PathOf("real/token"), "..data/token");

        await mesh.ConfigureAsync(Jwt(mesh.PathOf("allowed/token")));

        Assert.Equal(["""auth/jwt/login {"jwt":"linked"}"""], mesh.Vault.Logins);
    }

    [Fact]
    public async Task A_link_that_appears_later_is_not_followed_out_of_the_directory()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string file = mesh.Write("allowed/token", "public");
        await mesh.ConfigureAsync(Jwt(file));
        File.Delete(file);
        File.CreateSymbolicLink(file, mesh.Write("key", "private"));
        mesh.Restart();

        Assert.EndsWith(Outside, await mesh.LeafRefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task CAPath_names_a_file_or_a_directory_with_subdirectories_and_other_files()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        var authority = TestCertificate.Root("vault");
        string file = mesh.Write("trust/below/ca.pem", authority.Pem);
        mesh.Write("trust/ca.key", authority.KeyPem);

        foreach (string path in new[] { mesh.PathOf("trust"), file })
        {
            byte[] settings = Encoding.UTF8.GetBytes($$"""{"CAPath":"{{path}}"}""");
            var access = new VaultAccess(AuthoritySettings.Read(settings, out _));
            Assert.Equal(authority.Certificate, Assert.Single(VaultConnection.AuthoritiesOf(access)!));
        }
    }

    [Fact]
    public async Task Links_in_a_circle_are_an_error()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string file = File.CreateSymbolicLink(mesh.PathOf("allowed/token"), "token").FullName;

        Assert.Equal($"the file \"{file}\" for Vault cannot be read", await mesh.RefusalAsync(Jwt(file)));
    }

    [Theory]
    [InlineData(""" "AuthMethod":{"Type":"jwt","Params":{"path":"FILE"}} """)]
    [InlineData(""" "Token":"t1","CAFile":"FILE" """)]
    public async Task A_file_above_5_MB_is_refused(string login)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string file = mesh.PathOf("allowed/large");
        using (FileStream large = File.Create(file))
            large.SetLength(VaultPermissions.MaxFileBytes + 1);

        string text = await mesh.RefusalAsync(login.Replace("FILE", file, StringComparison.Ordinal));

        Assert.Equal($"the file \"{file}\" for Vault is larger than 5 MB", text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_of_stored_or_own_settings_works_while_address_and_path_are_unchanged(bool isOwn)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await using FakeVault other = await FakeVault.StartAsync(mesh.Time);
        string file = mesh.Write("token", "known"), login = Jwt(file);
        mesh.Restart(own: mesh.Settings(login));
        await mesh.ConfigureAsync(isOwn ? VaultMesh.RootToken : login);
        if (!isOwn)
            mesh.Restart();

        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        await mesh.ConfigureAsync(login, root: "root2");
        await mesh.LeafAsync();

        Assert.Equal("""auth/jwt/login {"jwt":"known"}""", mesh.Vault.Logins[^1]);
        string[] changes =
        [
            Jwt(mesh.Write("key", "private")), $"{login},\"Address\":\"{other.Address}\"", $"{login},\"TLSSkipVerify\":true",
            $"{VaultMesh.RootToken},\"CertFile\":\"{file}\"",
        ];
        foreach (string change in changes)
            Assert.EndsWith(Outside, await mesh.RefusalAsync(change), StringComparison.Ordinal);
        Assert.Empty(other.Requests);
    }

    [Fact]
    public async Task Settings_stored_for_another_provider_allow_no_file()
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string login = Jwt(mesh.Write("key", "private"));
        await mesh.Authority.ConfigureAsync(mesh.Settings(login), "consul");

        Assert.EndsWith(Outside, await mesh.RefusalAsync(login), StringComparison.Ordinal);
    }

    internal static string Method(string type, string parameters) => $$""" "AuthMethod":{"Type":"{{type}}","Params":{{parameters}} } """;

    private static string Jwt(string file) => Method("jwt", $$"""{"path":"{{file}}"}""");
}
