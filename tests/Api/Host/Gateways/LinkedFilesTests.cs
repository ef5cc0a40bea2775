using Praetor.Tests.Storage;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Host.Gateways;

/// <summary>Certificates of a gateway as certbot and Kubernetes lay them out (mesh 14).</summary>
public sealed class LinkedFilesTests(SmallCompany company) : IClassFixture<SmallCompany>
{
    private string Folder => company.Authority.Folder;

    [Fact]
    public async Task Certbots_links_work_also_after_a_renewal_until_they_lead_out()
    {
        string live = Directory.CreateDirectory($"{Folder}/live/site").FullName;
        void Renew(string version)
        {
            Issue($"{version}.example", $"{Folder}/archive/site", version);
            Link($"{live}/cert", $"../../archive/site/cert{version}");
            Link($"{live}/key", $"../../archive/site/key{version}");
        }

        Renew("one");
        await ServeAsync(8081, live);
        await UntilShownAsync(8081, "one.example");
        Renew("two");
        await UntilShownAsync(8081, "two.example");

        using var outside = new TemporaryDirectory();
        Issue("three.example", outside.Path, "");
        Link($"{live}/cert", $"{outside.Path}/cert");
        Link($"{live}/key", $"{outside.Path}/key");
        await Proxies.MeshSteps.UntilReportedAsync(company.Agent, "door8081", "is a link that leaves them");
        string shown = await Proxies.MeshSteps.ShownCertificateAsync(company.Agent, 8081);
        Assert.DoesNotContain("three.example", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mounted_secret_of_kubernetes_works_also_after_a_renewal()
    {
        string secret = Directory.CreateDirectory($"{Folder}/secret").FullName;
        void Renew(string version)
        {
            Issue($"{version}.example", $"{secret}/..{version}", "");
            Link($"{secret}/..data", $"..{version}");
        }

        Renew("one");
        Link($"{secret}/cert", "..data/cert");
        Link($"{secret}/key", "..data/key");
        await ServeAsync(8082, secret);
        await UntilShownAsync(8082, "one.example");
        Renew("two");
        await UntilShownAsync(8082, "two.example");
    }

    private static void Link(string path, string target)
    {
        File.Delete(path);
        File.CreateSymbolicLink(path, target);
    }

    private void Issue(string host, string directory, string version)
    {
        (string certificate, string key) = company.Authority.Issue(host);
        Directory.CreateDirectory(directory);
        File.Move(certificate, $"{directory}/cert{version}");
        File.Move(key, $"{directory}/key{version}");
    }

    private async Task ServeAsync(int port, string directory)
    {
        string name = $"door{port}", tls = $"'TLS':{{'Certificates':[{{'Kind':'file-system-certificate','Name':'{name}'}}]}}";
        await company.Agent.WriteAsync(
            $"{{'Kind':'file-system-certificate','Name':'{name}','Certificate':'{directory}/cert','PrivateKey':'{directory}/key'}}",
            $"{{'Kind':'api-gateway','Name':'{name}','Listeners':[{{'Name':'web','Protocol':'http','Port':{port},{tls}}}]}}",
            $"{{'Kind':'http-route','Name':'{name}','Parents':[{{'Name':'{name}'}}],'Rules':[{{'Services':[{{'Name':'shop'}}]}}]}}");
        await company.Agent.RegisterAsync(name, 1, "'Kind':'api-gateway'");
    }

    private Task UntilShownAsync(int port, string host) => UntilAsync($"200 shop / CN={host}", async () =>
    {
        string shown = "";
        return $"{await company.Agent.CallAsync(port, secure: Tls(host, certificate => shown = certificate.Subject))} {shown}";
    });
}
