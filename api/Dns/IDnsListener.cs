using System.Net;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Preview;

namespace Praetor.Api.Dns;

/// <summary>Answers DNS queries until disposed. Thread-safe.</summary>
public interface IDnsListener : IAsyncDisposable
{
    /// <summary>The configured recursors that give no answer.</summary>
    IEnumerable<string> DeadRecursors => [];

    /// <summary>Applies new options from the next query on.</summary>
    void Reload(DnsOptions options);

    /// <summary>Answers a query that arrived in another way than on a DNS port. Returns null for bytes that get no reply.</summary>
    /// <param name="packet">The query; any bytes.</param>
    /// <param name="transport">Decides how long the reply may be.</param>
    /// <param name="client">Address of the client. Optional.</param>
    /// <param name="token">Replaces the agent's DNS token. Optional. Secret.</param>
    /// <param name="cancellation">Cancels waiting for servers and recursors.</param>
    ValueTask<byte[]?> QueryAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, string? token, CancellationToken cancellation);

    /// <summary>Answers a question of a person as a DNS client would be answered now, with what was left out. Asks no recursor.</summary>
    /// <param name="question">The question, of <see cref="AnswerPreview.Ask"/>.</param>
    /// <param name="reader">Token of that person, who gets only what it may read. Secret.</param>
    /// <param name="cancellation">Cancels waiting for a server.</param>
    ValueTask<AnswerPreview> PreviewAsync(ReadOnlyMemory<byte> question, string reader, CancellationToken cancellation);
}
