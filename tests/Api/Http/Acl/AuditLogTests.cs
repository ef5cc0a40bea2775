using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>The audit log.</summary>
public sealed class AuditLogTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly LogLines _log = new();
    private RealCallers _callers = null!;

    private string FilePath => Path.Combine(_directory.Path, "audit.json");

    public async ValueTask InitializeAsync()
    {
        _callers = await RealCallers.StartAsync(_log);
        await _callers.AddPolicyAsync("readers", """key_prefix "app/" { policy = "read" }""");
        await _callers.AddTokenAsync("alice", ["readers"]);
    }

    public async ValueTask DisposeAsync()
    {
        await _callers.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Each_request_is_a_line_without_secrets()
    {
        using (Open())
        {
            await _callers.SendAsync("alice", "GET", "/v1/kv/app/x?token=secret-of-alice&raw");
            await _callers.SendAsync("alice", "PUT", "/v1/kv/app/x", "value");
            await _callers.SendAsync("nobody", "GET", "/v1/kv/app/x");
        }

        string text = await File.ReadAllTextAsync(FilePath);
        Assert.DoesNotContain("secret-of", text, StringComparison.Ordinal);
        Assert.Equal(
            ["accessor-of-alice GET /v1/kv/app/x?token=<hidden>&raw 404 allowed", "accessor-of-alice PUT /v1/kv/app/x 403 denied", " GET /v1/kv/app/x 403 denied"],
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Summary));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(FilePath) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public async Task A_flood_of_wrong_tokens_does_not_fill_it()
    {
        long begun = Environment.TickCount64;
        using (Open())
        {
            for (int i = 0; i < 200; i++)
                await _callers.SendAsync($"nobody-{i}", "GET", "/v1/kv/x");
        }

        Assert.InRange((await File.ReadAllLinesAsync(FilePath)).Length, 1, 1 + ((Environment.TickCount64 - begun) / 1000));
    }

    [Fact]
    public async Task A_full_disk_is_told_to_the_log_and_requests_go_on()
    {
        var log = new RecordedLog();
        using (_callers.Server.Services.Audit = new AuditLog([new LogFile("/dev/full", TimeSpan.Zero, 0, 0, default)], TimeProvider.System, log))
        {
            Assert.Equal(404, (await _callers.SendAsync("alice", "GET", "/v1/kv/app/x")).Status);
            await log.UntilAsync("Audit log cannot be written");
            Assert.Equal(404, (await _callers.SendAsync("alice", "GET", "/v1/kv/app/x")).Status);
        }
    }

    [Fact]
    public void A_file_that_cannot_be_opened_is_an_error_at_once() => Assert.Throws<IOException>(
        () => new AuditLog([new LogFile(_directory.Path, TimeSpan.Zero, 0, 0, default)], TimeProvider.System, NullLogger.Instance));

    private AuditLog Open() =>
        _callers.Server.Services.Audit = new AuditLog([new LogFile(FilePath, TimeSpan.Zero, 1 << 20, 0, UnixFileMode.UserRead | UnixFileMode.UserWrite)], TimeProvider.System, NullLogger.Instance);

    private static string Summary(string line)
    {
        JsonElement payload = JsonDocument.Parse(line).RootElement.GetProperty("payload");
        JsonElement request = payload.GetProperty("request");
        return $"{payload.GetProperty("auth").GetProperty("accessor_id")} {request.GetProperty("operation")} {request.GetProperty("endpoint")} {payload.GetProperty("response").GetProperty("status")} {payload.GetProperty("decision")}";
    }

    [Theory]
    [InlineData("GET", "/v1/acl/token/{0}?expanded")]
    [InlineData("PUT", "/v1/acl/token/{0}")]
    [InlineData("PUT", "/v1/acl/token/{0}/clone")]
    [InlineData("DELETE", "/v1/acl/token/{0}")]
    [InlineData("OPTIONS", "/v1/acl/token/{0}")]
    [InlineData("GET", "/v1/acl/token/{0}?a;b")]
    [InlineData("GET", "/v1/acl//token/{0}")]
    [InlineData("GET", "/v1/acl/info/{0}")]
    [InlineData("GET", "/v1/internal/ui/search?q={0}&in=tokens")]
    public async Task A_secret_in_place_of_an_accessor_reaches_no_log(string method, string target)
    {
        const string Secret = "5ec2e700-0000-4000-8000-000000000001";
        await AddOperatorAsync();
        using (Open())
            await _callers.SendAsync("root", method, target.Replace("{0}", Secret, StringComparison.Ordinal), "{}");

        Assert.Contains("<hidden>", Summary(await LineAsync()), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, string.Join('\n', _log.All.Append(await LineAsync())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_line_of_a_deleted_token_has_its_accessor()
    {
        await AddOperatorAsync();
        Reply created = await _callers.SendAsync("root", "PUT", "/v1/acl/token", "{}");
        string path = $"/v1/acl/token/{JsonDocument.Parse(created.Body).RootElement.GetProperty("AccessorID")}";
        using (Open())
            await _callers.SendAsync("root", "DELETE", path);

        Assert.Equal($"accessor-of-root DELETE {path} 200 allowed", Summary(await LineAsync()));
    }

    private async Task AddOperatorAsync()
    {
        await _callers.AddPolicyAsync("operators", "acl = \"write\"");
        await _callers.AddTokenAsync("root", ["operators"]);
    }

    private async Task<string> LineAsync() => (await File.ReadAllLinesAsync(FilePath))[0];
}
