using Praetor.Api.Http.Pipeline;
using Praetor.Api.Ui;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Ui;

/// <summary>How the web UI reaches browsers (ui 1.4, 1.6).</summary>
public sealed class UiPagesTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync(new TestServerOptions
    {
        Http = new HttpOptions { UiEnabled = true },
        Map = (routes, _) => new UiPages(EmbeddedUi.Instance, new UiFacts
        {
            ContentPath = "/ui/",
            Datacenter = "dc1",
            Dashboards = new Dictionary<string, string> { ["service"] = "</script><b>" },
            MetricsOptionsJson = """{"connect_src": ["https://user;sandbox:secret@metrics.example:8443/api", "'unsafe-inline'"]}""",
        }, [ProviderFile(), "/none.js"]).Map(routes),
    });

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _directory.Dispose();
    }

    private string ProviderFile()
    {
        string path = Path.Combine(_directory.Path, "provider.js");
        File.WriteAllText(path, "(function () {}())");
        return path;
    }

    [Fact]
    public async Task The_operators_metrics_providers_are_one_script_and_may_ask_where_an_option_allows_it()
    {
        Reply reply = await _server.GetAsync("/ui/assets/compiled-metrics-providers.js");

        Assert.Equal((200, "text/javascript; charset=utf-8", "no-cache"), (reply.Status, reply.Header("Content-Type"), reply.Header("Cache-Control")));
        Assert.Equal("(function () {}())\n;\nconsole.warn('a file of ui_config.metrics_provider_files cannot be read');\n", reply.Body);
        Assert.Contains("connect-src 'self' https://metrics.example:8443; ", reply.Header("Content-Security-Policy"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/ui/", "./")]
    [InlineData("/ui/dc1", "./")]
    [InlineData("/ui/dc1/services", "../")]
    [InlineData("/ui/dc1/services/a%2Fb/instances/n/1", "../../../../../")]
    public async Task Each_page_finds_the_way_back_to_the_content_path(string path, string way)
    {
        Reply reply = await _server.GetAsync(path);

        Assert.Equal((200, "text/html; charset=utf-8", "no-cache"), (reply.Status, reply.Header("Content-Type"), reply.Header("Cache-Control")));
        Assert.Contains($"<base href=\"{way}\">", reply.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("{{", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_setting_can_end_the_block_of_facts()
    {
        string page = (await _server.GetAsync("/ui/")).Body;

        Assert.DoesNotContain("</script><b>", page, StringComparison.Ordinal);
        Assert.Contains("\"datacenter\":\"dc1\"", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_have_addresses_that_change_with_them_and_may_be_kept_for_ever()
    {
        string build = EmbeddedUi.Instance.Build;
        Reply script = await _server.GetAsync($"/ui/assets/{build}/app.js");

        Assert.Equal((200, "text/javascript; charset=utf-8", "public, max-age=31536000, immutable"), (script.Status, script.Header("Content-Type"), script.Header("Cache-Control")));
        Assert.Contains("import ", script.Body, StringComparison.Ordinal);
        Assert.Equal(404, (await _server.GetAsync("/ui/assets/00000000/app.js")).Status);
        Assert.Equal(404, (await _server.GetAsync($"/ui/assets/{build}/nothing.js")).Status);
    }

    [Theory]
    [InlineData("/ui/")]
    [InlineData("/ui/assets/BUILD/core/live.js")]
    public async Task Nothing_may_be_loaded_from_elsewhere(string path)
    {
        Reply reply = await _server.GetAsync(path.Replace("BUILD", EmbeddedUi.Instance.Build, StringComparison.Ordinal));

        string? policy = reply.Header("Content-Security-Policy");
        Assert.StartsWith("default-src 'none'; script-src 'self';", policy, StringComparison.Ordinal);
        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
        Assert.Equal(("nosniff", "no-referrer"), (reply.Header("X-Content-Type-Options"), reply.Header("Referrer-Policy")));
    }

    [Fact]
    public async Task Scripts_are_written_by_hand_and_import_only_each_other()
    {
        foreach (string name in EmbeddedUi.Instance.Names.Where(static name => name.EndsWith(".js", StringComparison.Ordinal)))
        {
            UiFile? file = await EmbeddedUi.Instance.FindAsync(name, CancellationToken.None);
            string script = System.Text.Encoding.UTF8.GetString(file!.Value.Unpack());
            Assert.True(script.StartsWith("// ", StringComparison.Ordinal) && script.Split('\n').Average(static line => line.Length) < 150, $"{name} was not written by a person");
            Assert.All(script.Split('\n').Where(static line => line.StartsWith("import ", StringComparison.Ordinal)), line => Assert.Contains(" './", line.Replace("'../", "'./", StringComparison.Ordinal), StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task All_files_together_stay_small()
    {
        const int MaxBytes = 184 * 1024;
        int bytes = 0;
        foreach (string name in EmbeddedUi.Instance.Names)
            bytes += (await EmbeddedUi.Instance.FindAsync(name, CancellationToken.None))!.Value.Content.Length;
        Assert.InRange(bytes, 1, MaxBytes);
    }
}
