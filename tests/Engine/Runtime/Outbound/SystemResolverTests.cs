using System.Net;
using System.Net.Sockets;
using Praetor.Runtime.Outbound;
using Praetor.Tests.Storage;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Runtime.Outbound;

public sealed class SystemResolverTests : IDisposable
{
    private readonly TemporaryDirectory _root = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public void An_address_needs_no_lookup() =>
        Assert.True(SystemResolver.ResolveAsync("192.0.2.1", CancellationToken.None).IsCompletedSuccessfully);

    [Theory]
    [InlineData("localhost")]
    [InlineData("127.0.0.1")]
    [InlineData("[::ffff:127.0.0.1]")]
    public async Task A_connection_reaches_the_address_of_a_host_that_listens(string host)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;

        using Socket socket = await SystemResolver.ConnectAsync(host, port, SocketType.Stream, TestContext.Current.CancellationToken);

        Assert.Equal(listener.LocalEndpoint, socket.RemoteEndPoint);
    }

    [Fact]
    public async Task The_transport_looks_the_name_of_a_server_up_with_the_resolver_that_it_is_given()
    {
        IPAddress address = IPAddress.Parse("192.0.2.1");

        IPEndPoint found = await Dialer.ResolveAsync("s1:8300", (_, _) => Task.FromResult<IPAddress[]>([address]), CancellationToken.None);

        Assert.Equal(new IPEndPoint(address, 8300), found);
    }

    [Theory]
    [InlineData("DB", true)]
    [InlineData("d", false)]
    [InlineData("old", false)]
    public void The_hosts_file_lists_whole_names_outside_comments(string name, bool isListed)
    {
        Write("etc/hosts", "192.0.2.1\tdb db.example # old\n");

        Assert.Equal(isListed, new SystemFiles(_root.Path).ListsHost(name));
    }

    [Theory]
    [InlineData("0::/", "pids.max", "100", 100)]
    [InlineData("0::/", "pids.max", "max", int.MaxValue)]
    [InlineData("0::/system.slice/consul.service", "system.slice/consul.service/pids.max", "100", 100)]
    [InlineData("5:pids:/docker/1", "pids/pids.max", "100", 100)]
    [InlineData("5:pids:/system.slice/consul.service", "pids/system.slice/consul.service/pids.max", "100", 100)]
    public void The_limit_of_tasks_is_that_of_the_own_control_group(string group, string file, string text, int limit)
    {
        Write("proc/self/cgroup", group + "\n");
        Write($"sys/fs/cgroup/{file}", text + "\n");

        Assert.Equal(limit, new SystemFiles(_root.Path).MaxTasks());
    }

    private void Write(string name, string text)
    {
        string path = Path.Join(_root.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
