using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.Proxy.Listeners;
using Praetor.Core.Mesh.Plans;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Executable.Handover;

/// <summary>The parts of a hand-over, within one process (mesh 14).</summary>
public sealed class SocketParcelTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly byte[] _owner = SocketHandover.OwnerOf("/opt/consul", "a");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void More_sockets_than_one_message_holds_arrive_and_no_child_inherits_them()
    {
        List<Socket> sockets = [.. Enumerable.Range(0, Descriptors.MaxPerMessage + 2).Select(static _ => Listening())];
        string[] addresses = [.. sockets.Select(static socket => $"{socket.LocalEndPoint}")];
        using SafeFileHandle parcel = Pack(sockets);
        sockets = SocketParcel.Unpack(_owner, parcel);
        Assert.Equal(addresses, sockets.Select(static socket => $"{socket.LocalEndPoint}"));
        // O_CLOEXEC is 02000000, beside reading and writing.
        Assert.Contains("flags:\t02000002", File.ReadAllLines($"/proc/self/fdinfo/{sockets[^1].Handle}"));
        sockets.ForEach(static socket => socket.Dispose());
    }

    [Theory]
    [InlineData("/opt/consul/", "a", 1)]
    [InlineData("/opt/other", "a", 0)]
    [InlineData("/opt/consul", "b", 0)]
    public void Sockets_go_only_to_the_same_data_directory_and_node(string directory, string node, int count)
    {
        using SafeFileHandle parcel = Pack([Listening()]);
        List<Socket> sockets = SocketParcel.Unpack(SocketHandover.OwnerOf(directory, node), parcel);
        Assert.Equal(count, sockets.Count);
        sockets.ForEach(static socket => socket.Dispose());
    }

    [Fact]
    public async Task A_unix_socket_keeps_its_file_and_its_waiting_caller()
    {
        string json = $$"""{"ID":"p","Listeners":[{"SocketPath":"{{_directory.Path}}/s"}]}""";
        PlanListener plan = PlanReader.Read(Encoding.UTF8.GetBytes(json)).Listeners[0];
        using SafeFileHandle parcel = Pack([ListeningSocket.Open(plan, NullLogger.Instance)]);
        using var caller = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await caller.ConnectAsync(new UnixDomainSocketEndPoint(plan.SocketPath));
        using Socket? taken = ListeningSocket.Inherit(plan, SocketParcel.Unpack(_owner, parcel));
        Assert.NotNull(taken);
        using Socket accepted = await taken.AcceptAsync();
        Assert.True(accepted.Connected);
    }

    [Fact]
    public void Systemd_gets_the_parcel_and_is_asked_to_forget_it_once_it_is_back()
    {
        Dictionary<string, string> variables = new() { ["NOTIFY_SOCKET"] = $"{_directory.Path}/notify" };
        var systemd = new Systemd(variables.GetValueOrDefault);
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(variables["NOTIFY_SOCKET"]));
        using (SafeFileHandle parcel = Pack([Listening()]))
        {
            Assert.False(systemd.TryStore(parcel));
            variables["FDSTORE"] = "1";
            Assert.True(systemd.TryStore(parcel));
        }

        byte[] text = new byte[100];
        int stored = Assert.Single(Descriptors.Receive(manager.SafeHandle, text));
        Assert.Equal("FDSTORE=1\nFDNAME=proxies\nFDPOLL=0", Encoding.ASCII.GetString(text).TrimEnd('\0'));
        (variables["LISTEN_FDS"], variables["LISTEN_FDNAMES"]) = ($"{stored - 2}", new string(':', stored - 3) + "proxies");
        variables["LISTEN_PID"] = $"{Environment.ProcessId + 1}";
        Assert.Null(systemd.TakeStored());
        variables["LISTEN_PID"] = $"{Environment.ProcessId}";
        using SafeFileHandle back = systemd.TakeStored()!;
        Assert.Single(SocketParcel.Unpack(_owner, back)).Dispose();
        Assert.Equal("FDSTOREREMOVE=1\nFDNAME=proxies", Encoding.ASCII.GetString(text, 0, manager.Receive(text)));
    }

    private static Socket Listening()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen();
        return socket;
    }

    private SafeFileHandle Pack(List<Socket> sockets)
    {
        SafeFileHandle parcel = SocketParcel.Pack(_owner, sockets);
        sockets.ForEach(ListeningSocket.Forget);
        return parcel;
    }
}
