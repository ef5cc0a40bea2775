using System.Collections.Specialized;
using System.Text;
using System.Web;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.CloudJoin;

/// <summary>
/// A cloud of one small server, and a machine in it with these variables and files. It is the second day of 2026. All endpoints and
/// metadata services are that server, and a request for a host beyond loopback fails the test before it is sent.
/// </summary>
internal sealed class Cloud : IAsyncDisposable
{
    private static readonly string[] s_endpoints =
    [
        "AWS_ENDPOINT_URL", "AWS_EC2_METADATA_SERVICE_ENDPOINT", "ARM_ENDPOINT", "AZURE_AUTHORITY_HOST",
        "AZURE_POD_IDENTITY_AUTHORITY_HOST", "CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE",
    ];

    public Cloud(Func<string, string?> answer)
    {
        Server = new CannedServer(answer);
        foreach (string name in s_endpoints)
            Variables[name] = Server.Url;
        Variables["GCE_METADATA_HOST"] = $"127.0.0.1:{Server.Port}";
        Client = new CloudClient(Time, Variables.GetValueOrDefault, ReadAsync)
        {
            BeforeRequest = static url => Assert.Equal("127.0.0.1", url.Host),
        };
    }

    public CannedServer Server { get; }

    public ManualTime Time { get; } = new();

    public CloudClient Client { get; }

    public Dictionary<string, string> Variables { get; } = new() { ["HOME"] = "/home/me" };

    /// <summary>Each character of a file is one byte.</summary>
    public Dictionary<string, string> Files { get; } = [];

    /// <summary>What a line of retry_join finds here.</summary>
    public Task<IReadOnlyList<string>> FindAsync(string text)
    {
        Assert.True(CloudJoinLine.TryParse(text, out CloudJoinLine? line, out string error), error);
        return new CloudSeeds(line, Client).FindAsync(TestContext.Current.CancellationToken);
    }

    public async Task<string> ErrorAsync(string text) => (await Assert.ThrowsAnyAsync<IOException>(() => FindAsync(text))).Message;

    /// <summary>Sets variables from words such as <c>A=1 B=2</c>. <c>$URL</c> stands for the server.</summary>
    public void Set(string words)
    {
        foreach (string[] word in words.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static word => word.Split('=', 2)))
            Variables[word[0]] = word[1].Replace("$URL", Server.Url, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    public static string BodyOf(string request) => request.Split("\r\n\r\n", 2)[1];

    public static NameValueCollection FormOf(string request) => HttpUtility.ParseQueryString(BodyOf(request));

    public static bool Has(string request, string header) => request.Contains($"\r\n{header}\r\n", StringComparison.OrdinalIgnoreCase);

    /// <summary>A good answer.</summary>
    public static string Ok(string body) => CannedServer.Answer("200 OK", body);

    public static string NotFound => CannedServer.Answer("404 Not Found");

    private Task<byte[]> ReadAsync(string path, CancellationToken cancellation) =>
        Files.TryGetValue(path, out string? file)
            ? Task.FromResult(Encoding.Latin1.GetBytes(file))
            : throw new FileNotFoundException(path);
}
