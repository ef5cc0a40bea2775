using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Praetor.Bench.Fleet;

/// <summary>The least that a change for all agents can cost: another process sends 200 bytes to each of as many sockets.</summary>
internal static class BareLoop
{
    public const string SenderCommand = "fleet-sender";

    private const int Bytes = 200;

    /// <summary>Returns, for each round, the milliseconds from the order to send until the last socket has been read.</summary>
    public static async Task<List<double>> MeasureAsync(Cluster cluster, int count, int rounds)
    {
        IPAddress address = cluster.LightAddress(count);
        string program = Path.ChangeExtension(typeof(BareLoop).Assembly.Location, null);
        string[] arguments = [SenderCommand, address.ToString(), count.ToString(CultureInfo.InvariantCulture)];
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using Process sender = Process.Start(start)!;
        List<Socket> sockets = [];
        try
        {
            string port = await sender.StandardOutput.ReadLineAsync() ?? throw new IOException("the bare loop has not started");
            for (int i = 0; i < count; i++)
            {
                sockets.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                sockets[i].Bind(new IPEndPoint(cluster.LightAddress(i), 0));
                await sockets[i].ConnectAsync(address, int.Parse(port, CultureInfo.InvariantCulture));
            }

            List<double> times = [];
            while (times.Count < rounds)
            {
                Task<long[]> received = Task.WhenAll(sockets.Select(ReceiveAsync));
                await Task.Delay(FleetBench.RoundPause);
                long orderedAt = Stopwatch.GetTimestamp();
                await sender.StandardInput.WriteLineAsync();
                times.Add(Stopwatch.GetElapsedTime(orderedAt, (await received).Max()).TotalMilliseconds);
            }

            return times;
        }
        finally
        {
            sender.Kill();
            await sender.WaitForExitAsync();
            sockets.ForEach(static socket => socket.Dispose());
        }
    }

    /// <summary>The other process: prints its port, accepts the sockets, and sends to all of them for each line of its input.</summary>
    public static void Send(string address, string count)
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
        listener.Listen();
        Console.WriteLine(((IPEndPoint)listener.LocalEndPoint!).Port);
        var sockets = new Socket[int.Parse(count, CultureInfo.InvariantCulture)];
        for (int i = 0; i < sockets.Length; i++)
        {
            sockets[i] = listener.Accept();
            sockets[i].NoDelay = true;
        }

        byte[] message = new byte[Bytes];
        while (Console.ReadLine() is not null)
        {
            foreach (Socket socket in sockets)
                socket.Send(message);
        }
    }

    private static async Task<long> ReceiveAsync(Socket socket)
    {
        Memory<byte> rest = new byte[Bytes];
        while (!rest.IsEmpty)
        {
            int read = await socket.ReceiveAsync(rest);
            rest = read > 0 ? rest[read..] : throw new IOException("the bare loop has ended");
        }

        return Stopwatch.GetTimestamp();
    }
}
