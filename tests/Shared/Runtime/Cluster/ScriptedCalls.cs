using Praetor.Core.Ports;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>Calls that a test answers one by one.</summary>
internal sealed class ScriptedCalls : IRpcClient
{
    private readonly System.Threading.Channels.Channel<(ServerAddress, TaskCompletionSource<ReadOnlyMemory<byte>>)> _asked =
        System.Threading.Channels.Channel.CreateUnbounded<(ServerAddress, TaskCompletionSource<ReadOnlyMemory<byte>>)>();

    /// <summary>So many streams will find no server.</summary>
    public int Unreachable { get; set; }

    /// <summary>Streams that reach a server end with this task.</summary>
    public Task StreamEnd { get; set; } = Task.CompletedTask;

    /// <summary>Where streams went.</summary>
    public List<ServerAddress> Streams { get; } = [];

    public Task<(ServerAddress To, TaskCompletionSource<ReadOnlyMemory<byte>> Answer)> NextAsync() => _asked.Reader.ReadAsync().AsTask();

    public void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) => throw new NotSupportedException();

    public void Send(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest) =>
        throw new NotSupportedException();

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked.Writer.TryWrite((to, answer));
        return new(answer.Task.WaitAsync(cancellation));
    }

    public Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation)
    {
        Streams.Add(to);
        return Unreachable-- > 0
            ? Task.FromException(new ServerCallException("no connection", mayHaveRun: false))
            : StreamEnd.WaitAsync(cancellation);
    }
}
