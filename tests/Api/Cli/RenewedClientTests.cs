using System.Net;
using Praetor.Api.Cli;
using Praetor.Api.Client;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Cli;

public sealed class RenewedClientTests
{
    [Fact]
    public async Task It_takes_each_usable_file_of_CAs_and_keeps_the_last_one()
    {
        using var directory = new TemporaryDirectory();
        using var right = Probe.Certificate([], [IPAddress.Loopback]);
        using var wrong = Probe.Certificate([], [IPAddress.Loopback]);
        await using var server = new CannedServer(_ => CannedServer.Answer("200 OK", "{}"), right);
        string file = Path.Join(directory.Path, "ca.pem");
        var settings = new ClientSettings { Address = $"https://127.0.0.1:{server.Port}", CaFile = file };
        using var client = new RenewedClient(settings, new ManualTime());
        string[] files = ["", wrong.ExportCertificatePem(), right.ExportCertificatePem(), "torn", wrong.ExportCertificatePem()];
        List<bool> answered = [];

        foreach (string text in files)
        {
            await File.WriteAllTextAsync(file, text);
            answered.Add((await client.AskAsync(new DatacenterRequest("GET", "/v1/status/leader"), default)).Failure is null);
        }

        Assert.Equal([false, false, true, true, false], answered);
    }
}
