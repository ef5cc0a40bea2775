namespace Praetor.Tests.Integrations.Vault;

/// <summary>How a server keeps a valid token for Vault (mesh 1.2).</summary>
public sealed class VaultTokenTests
{
    private const string Short = "\"Token\":\"short\"";
    private const string Renewal = "POST auth/token/renew-self";

    [Theory]
    [InlineData(Short, 1, 0)]
    [InlineData(VaultMesh.AppRole, 0, 1)]
    public async Task A_token_is_renewed_at_half_of_its_lease_without_any_request(string login, int renewalsAtStart, int logins)
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(login);

        for (int round = 0; round < 5; round++)
        {
            await PassAsync(mesh, 9);
            Assert.Equal(renewalsAtStart + round, mesh.Vault.Count(Renewal));
            mesh.Time.Advance(TimeSpan.FromSeconds(1));
            await mesh.Vault.UntilAsync(Renewal, renewalsAtStart + round + 1);
            await mesh.LeafAsync();
        }

        Assert.Equal(logins, mesh.Vault.Logins.Count);
        Assert.Empty(mesh.Log.Lines);
    }

    [Fact]
    public async Task A_server_renews_the_token_that_another_one_has_stored()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(Short);
        mesh.Restart();

        await mesh.Duty().LookAsync(CancellationToken.None);
        mesh.Time.Advance(TimeSpan.FromSeconds(10));

        await mesh.Vault.UntilAsync(Renewal, 3);
        await PassAsync(mesh, 0);
        await PassAsync(mesh, 15);
    }

    [Fact]
    public async Task A_failed_renewal_is_logged_and_repeated_before_the_token_ends()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(Short);
        mesh.Vault.IsSealed = true;
        mesh.Time.Advance(TimeSpan.FromSeconds(10));
        await mesh.LeafRefusalAsync();
        Assert.True(mesh.Log.Contains("the token for Vault is not renewed: error=Vault refuses auth/token/renew-self: Vault is sealed"));

        mesh.Vault.IsSealed = false;
        mesh.Time.Advance(TimeSpan.FromSeconds(1));

        await mesh.Vault.UntilAsync(Renewal, 3);
        await PassAsync(mesh, 0);
        await PassAsync(mesh, 15);
    }

    [Fact]
    public async Task A_cancelled_renewal_is_repeated()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(Short);
        mesh.Restart();
        using var caller = new CancellationTokenSource();
        mesh.Vault.BeforeAnswer = caller.Cancel;
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => mesh.Duty().LookAsync(caller.Token));

        mesh.Time.Advance(TimeSpan.FromSeconds(1));

        await mesh.Vault.UntilAsync(Renewal, 3);
        await mesh.LeafAsync();
    }

    [Fact]
    public async Task The_token_of_replaced_settings_is_left_to_expire()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(Short);
        await mesh.ConfigureAsync();

        await PassAsync(mesh, 15);

        Assert.Equal(1, mesh.Vault.Count($"{Renewal} short"));
    }

    [Fact]
    public async Task A_given_token_that_will_expire_is_one_warning()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync();
        Assert.Empty(mesh.Log.Lines);
        mesh.Vault.Tokens["short"] = new FakeToken(0, mesh.Time.GetUtcNow().AddSeconds(20));

        await mesh.ConfigureAsync(Short);
        await PassAsync(mesh, 10);

        Assert.EndsWith("cannot be renewed; configure a periodic one", Assert.Single(mesh.Log.Lines).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_given_token_at_its_maximum_ttl_is_a_warning()
    {
        await using VaultMesh mesh = await StartAsync();
        mesh.Vault.Tokens["short"] = Limited(mesh);
        await mesh.ConfigureAsync(Short);

        await PassAsync(mesh, 10);

        Assert.True(mesh.Log.Contains("Token reaches its maximum TTL"));
    }

    [Fact]
    public async Task A_login_replaces_a_token_before_its_maximum_ttl()
    {
        await using VaultMesh mesh = await StartAsync();
        mesh.Vault.NextToken = () => Limited(mesh);
        await mesh.ConfigureAsync(VaultMesh.AppRole);

        await PassAsync(mesh, 10);
        Assert.Single(mesh.Vault.Logins);
        await PassAsync(mesh, 7);

        Assert.Equal(1, mesh.Vault.Count("POST inter/sign/leaf-cert login-2"));
    }

    [Fact]
    public async Task A_token_that_cannot_be_renewed_serves_while_logins_fail()
    {
        await using VaultMesh mesh = await StartAsync();
        mesh.Vault.NextToken = () => new FakeToken(0, mesh.Time.GetUtcNow().AddSeconds(20));
        await mesh.ConfigureAsync(VaultMesh.AppRole);
        mesh.Vault.NextToken = static () => null;

        await PassAsync(mesh, 10);
        Assert.Equal(2, mesh.Vault.Logins.Count);
        mesh.Time.Advance(TimeSpan.FromSeconds(10));

        Assert.EndsWith("""login {"role_id":"<hidden>","secret_id":"<hidden>"}""", await mesh.LeafRefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_revoked_token_is_replaced_by_one_login_and_no_request_fails()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(VaultMesh.AppRole);

        foreach (int logins in new[] { 2, 3 })
        {
            mesh.Vault.Tokens.Clear();
            await Task.WhenAll(mesh.LeafAsync(), mesh.LeafAsync(), mesh.LeafAsync());
            Assert.Equal(logins, mesh.Vault.Logins.Count);
        }
    }

    [Fact]
    public async Task A_missing_right_does_not_cost_a_login_for_each_request()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(VaultMesh.AppRole);
        mesh.Vault.Forbidden.Add("POST inter/sign");

        for (int request = 0; request < 4; request++)
            Assert.Equal("error issuing cert: Vault refuses inter/sign/leaf-cert: permission denied", await mesh.LeafRefusalAsync());

        Assert.Equal(2, mesh.Vault.Logins.Count);
    }

    [Fact]
    public async Task Changed_settings_log_in_anew_and_the_hourly_work_does_not()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(VaultMesh.AppRole);
        await mesh.Authority.Control.MaintainAsync(CancellationToken.None);
        Assert.Single(mesh.Vault.Logins);

        await mesh.ConfigureAsync($"{VaultMesh.AppRole},\"LeafCertTTL\":\"2h\"");

        Assert.Equal(1, mesh.Vault.Count("POST inter/roles/leaf-cert login-2"));
    }

    [Fact]
    public async Task Changed_settings_keep_the_token_if_the_secret_id_is_used_up()
    {
        await using VaultMesh mesh = await StartAsync();
        await mesh.ConfigureAsync(VaultMesh.AppRole);
        mesh.Vault.NextToken = static () => null;

        await mesh.ConfigureAsync($"{VaultMesh.AppRole},\"LeafCertTTL\":\"2h\"");

        Assert.Equal(2, mesh.Vault.Count("POST inter/roles/leaf-cert login-1"));
    }

    /// <summary>All tokens live for 20 seconds, except that of <see cref="VaultMesh.RootToken"/>.</summary>
    private static async Task<VaultMesh> StartAsync()
    {
        VaultMesh mesh = await VaultMesh.StartAsync();
        mesh.Vault.Tokens["short"] = mesh.Vault.Token(20);
        mesh.Vault.NextToken = () => mesh.Vault.Token(20);
        return mesh;
    }

    private static FakeToken Limited(VaultMesh mesh) =>
        new(20, mesh.Time.GetUtcNow().AddSeconds(20)) { Limit = mesh.Time.GetUtcNow().AddSeconds(24) };

    /// <summary>Moves the clock, and has a certificate signed. That waits for a renewal which is due.</summary>
    private static async Task PassAsync(VaultMesh mesh, int seconds)
    {
        mesh.Time.Advance(TimeSpan.FromSeconds(seconds));
        await mesh.LeafAsync();
    }
}
