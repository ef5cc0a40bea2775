using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using PuppeteerSharp;

namespace Praetor.Tests.Browser;

/// <summary>The overview shows what the doctor finds (ui 4.1), and the operator's page when certificates end (ui 4.13).</summary>
public sealed class DoctorTests(Chromium chromium, DevAgent agent) : IClassFixture<DevAgent>
{
    /// <summary>Counts the questions, lets a test hide the tab and set the clock ahead, and gives the answer <c>planted</c>.</summary>
    private const string Watch = """
        planted => {
          const { fetch: send } = window, { now } = Date;
          Object.assign(window, { asked: 0, ahead: 0, isHidden: false });
          Date.now = () => now() + window.ahead;
          Object.defineProperty(document, 'hidden', { get: () => window.isHidden });
          window.fetch = (url, options) => {
            const isOfDoctor = String(url).includes('operator/doctor');
            window.asked += isOfDoctor;
            return isOfDoctor && planted ? Promise.resolve(new Response(planted)) : send(url, options);
          };
        }
        """;

    [Fact]
    public Task A_development_agent_has_a_single_finding_that_can_be_folded() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.OpenAsync("dc1");
        await person.SeeRowAsync("settings n1 Development mode: all data is lost");
        await person.SeeAsync("Remedy: ");

        await person.ClickAsync("1 finding about the cluster");

        await person.SeeNoLongerAsync("Remedy: ");
    });

    [Fact]
    public Task A_critical_finding_stands_below_the_outages_and_stays_text() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await agent.RegisterAsync("m1", "pay", "critical", "no money");
        await person.Page.EvaluateFunctionOnNewDocumentAsync(Watch, """
            {"Findings":[{"Severity":"critical","Topic":"disk","Nodes":["<b>s1"],"Text":"<img src=x> is full.","Remedy":"Free <i>it."}]}
            """);

        await person.OpenAsync("dc1");

        await person.SeeRowAsync("1 finding about the cluster disk disk <b>s1 <img src=x> is full. Remedy: Free <i>it.");
        await person.SeeAsync("no money");
        Assert.Matches("(?s)no money.*1 finding", await person.TextAsync());
        foreach (string scheme in new[] { "light", "dark" })
        {
            await person.PreferAsync(MediaFeature.PrefersColorScheme, scheme);
            Assert.Empty(await person.FindingsAsync());
        }
    });

    [Fact]
    public Task The_page_asks_again_only_after_a_minute_and_while_it_is_visible() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.Page.EvaluateFunctionOnNewDocumentAsync(Watch, "");
        await person.OpenAsync("dc1");
        await person.SeeAsync("about the cluster");

        // Each visit is an occasion to ask. The clock is set back, so that a slow machine cannot use up the minute.
        Assert.Equal(1, await VisitAsync("ahead = -3600000"));
        Assert.Equal(1, await VisitAsync("isHidden = true; ahead = 61000"));
        await VisitAsync("isHidden = false");
        // The page asks only once its stream is live.
        await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>("asked === 2"), "the second question");

        async Task<int> VisitAsync(string change)
        {
            await person.ShowAsync("dc1/nodes");
            await person.Page.EvaluateExpressionAsync(change);
            await person.GoAsync("dc1");
            await person.SeeAsync("about the cluster");
            return await person.Page.EvaluateExpressionAsync<int>("asked");
        }
    });

    [Fact]
    public async Task Without_the_right_nothing_is_asked_until_a_token_has_it()
    {
        await using DevAgent guarded = await DevAgent.StartAsync(
            """acl { enabled = true default_policy = "deny" tokens { initial_management = "root" } }""");
        await chromium.WalkAsync(guarded.Ui, async person =>
        {
            await person.Page.EvaluateFunctionOnNewDocumentAsync(Watch, "");
            await person.OpenAsync("dc1");
            await person.SeeAsync("leads.");
            Assert.Equal(0, await person.Page.EvaluateExpressionAsync<int>("asked"));

            // The leader may create the token a second after its election.
            await person.WaitAsync(async () => await guarded.StatusOfAsync("/v1/acl/token/self?token=root") == HttpStatusCode.OK, "root");
            await person.SignInAsync("root");

            await person.SeeAsync("about the cluster");
        });
    }

    [Fact]
    public async Task The_page_of_the_operator_says_when_certificates_end()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 own = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(200));
        DirectoryInfo files = Directory.CreateTempSubdirectory();
        try
        {
            (string certificate, string secret) = (Path.Join(files.FullName, "cert.pem"), Path.Join(files.FullName, "key.pem"));
            await File.WriteAllTextAsync(certificate, own.ExportCertificatePem(), TestContext.Current.CancellationToken);
            await File.WriteAllTextAsync(secret, key.ExportECPrivateKeyPem(), TestContext.Current.CancellationToken);
            await using DevAgent secured = await DevAgent.StartAsync(
                $$"""tls { https { cert_file = "{{certificate}}" key_file = "{{secret}}" } }""");
            await chromium.WalkAsync(secured.Ui, async person =>
            {
                await person.WaitAsync(async () => await secured.StatusOfAsync("/v1/agent/connect/ca/leaf/web") == HttpStatusCode.OK, "CA");
                await person.OpenAsync("dc1/operator");
                await person.SeeRowAsync("The TLS certificate of n1 expires in 200 d, on 2");
                await person.SeeRowAsync("The root certificate of the mesh expires in");
            });
        }
        finally
        {
            files.Delete(recursive: true);
        }
    }
}
