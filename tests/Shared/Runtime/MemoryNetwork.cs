using System.Collections.Concurrent;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Runtime;

/// <summary>Servers of one process that call each other directly; links can be cut. Thread-safe.</summary>
internal sealed class MemoryNetwork
{
    private readonly ConcurrentDictionary<string, IRpcHandler> _servers = new();
    private readonly ConcurrentDictionary<(string, string), bool> _cut = new();

    private int _answersToLose;

    /// <summary>The methods of all calls.</summary>
    public ConcurrentQueue<ServerMethod> Called { get; } = new();

    /// <summary>Calls over a cut link wait until they are cancelled, as those to a frozen server do.</summary>
    public bool CutCallsHang { get; set; }

    /// <summary>So many calls will be carried out and their answers lost.</summary>
    public void LoseAnswers(int count) => Volatile.Write(ref _answersToLose, count);

    public IRpcClient Of(string id) => new Calls(this, id);

    public void Join(string id, IRpcHandler server) => _servers[id] = server;

    public void Leave(string id) => _servers.TryRemove(id, out _);

    public void Isolate(string id)
    {
        foreach (string other in _servers.Keys)
            _cut[(id, other)] = _cut[(other, id)] = true;
    }

    public void Heal() => _cut.Clear();

    private IRpcHandler? Reach(string from, string to) => _cut.ContainsKey((from, to)) ? null : _servers.GetValueOrDefault(to);

    private sealed class Calls(MemoryNetwork network, string from) : IRpcClient
    {
        private Caller Caller => new(from, (network._servers.GetValueOrDefault(from) as ServerRuntime)?.ClusterId ?? "");

        public void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) => Send(to, method, message);

        public void Send(
            ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest = default)
        {
            List<byte> whole = [.. message];
            foreach (ReadOnlyMemory<byte> part in rest)
                whole.AddRange(part.Span);
            network.Reach(from, to.Id)?.Receive(Caller, method, whole.ToArray());
        }

        public async ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
        {
            network.Called.Enqueue(method);
            if (network.CutCallsHang && network.Reach(from, to.Id) is null)
                await Task.Delay(Timeout.Infinite, cancellation);
            IRpcHandler server = network.Reach(from, to.Id) ?? throw new ServerCallException("no way", mayHaveRun: false);
            byte[] copy = request.ToArray();
            await Task.Yield();
            ReadOnlyMemory<byte> answer = await server.AnswerAsync(Caller, method, copy, cancellation);
            bool isLost = network.Reach(to.Id, from) is null || Interlocked.Decrement(ref network._answersToLose) >= 0;
            return isLost ? throw new ServerCallException("the answer is lost", mayHaveRun: true) : answer;
        }

        public async Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation)
        {
            IRpcHandler server = network.Reach(from, to.Id) ?? throw new ServerCallException("no way", mayHaveRun: false);
            await server.TakeStreamAsync(Caller, method, header, body, reply ?? Stream.Null, cancellation);
        }
    }
}
