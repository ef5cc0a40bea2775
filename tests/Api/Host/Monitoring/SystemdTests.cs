using System.Net.Sockets;
using System.Text;
using Praetor.Api.Hosting.Handover;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Host.Monitoring;

/// <summary>What the agent tells systemd of its start (cli 7.4).</summary>
public sealed class SystemdTests
{
    [Fact]
    public void A_start_gets_more_time_until_it_is_ready()
    {
        using var directory = new TemporaryDirectory();
        string path = Path.Join(directory.Path, "notify");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(path));
        var systemd = new Systemd(name => name == "NOTIFY_SOCKET" ? path : null);

        systemd.ExtendStart();
        systemd.Ready();
        systemd.ExtendStart();

        List<string> told = [];
        for (byte[] text = new byte[100]; manager.Available > 0;)
            told.Add(Encoding.ASCII.GetString(text, 0, manager.Receive(text)));
        Assert.Equal(["EXTEND_TIMEOUT_USEC=90000000", "READY=1"], told);
    }
}
