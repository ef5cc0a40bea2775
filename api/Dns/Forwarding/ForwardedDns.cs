using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Core.Codec;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>
/// The server's part of <see cref="DnsForwarder"/>. Answers from the state with the settings of the client agent. Thread-safe.
/// </summary>
public sealed class ForwardedDns(string datacenter, DnsState state, ulong seed, TimeProvider time, ILogger logger)
{
    // The agents of a datacenter have similar settings. More variants than this are abuse; clear the cache.
    private const int MaxForms = 64;

    private readonly ConcurrentDictionary<string, ResponderPool> _forms = new(StringComparer.Ordinal);

    /// <summary>Answers one query; <see cref="DnsQueryCodec.DecodeAnswer"/> decodes the result.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        (ResponderPool form, LateAsker asker, byte[] packet, ResolvedHosts? hosts) = Read(request.Span);
        PooledReply reply = await form.AnswerAsync(packet, asker, hosts, offset: 0, cancellation).ConfigureAwait(false);
        byte[] answer = DnsQueryCodec.EncodeAnswer(reply.Length, reply.Array, reply.Wanted, reply.Notes);
        if (reply.Array is { } pooled)
            ArrayPool<byte>.Shared.Return(pooled);
        return answer;
    }

    private (ResponderPool Form, LateAsker DnsClientInfo, byte[] Packet, ResolvedHosts? Hosts) Read(ReadOnlySpan<byte> request)
    {
        var reader = new FieldReader(request);
        ResponderPool form = FormOf(reader.Bytes());
        var transport = (DnsTransport)reader.Byte();
        string agent = reader.Text();
        byte[] client = reader.Bytes().ToArray();
        byte[] packet = reader.Bytes().ToArray();
        ResolvedHosts? hosts = DnsQueryCodec.DecodeHosts(ref reader);
        string token = DnsQueryCodec.DecodeToken(ref reader);
        string? person = DnsQueryCodec.DecodeReader(ref reader);
        reader.End();
        return (form, new LateAsker(transport, client, agent, token, person), packet, hosts);
    }

    private ResponderPool FormOf(ReadOnlySpan<byte> settings)
    {
        string key = Convert.ToBase64String(settings);
        if (_forms.TryGetValue(key, out ResponderPool? known))
            return known;
        (string domain, string altDomain, DnsOptions options) = DnsQueryCodec.DecodeSettings(settings);
        if (_forms.Count >= MaxForms)
            _forms.Clear();
        var zone = new DnsZone(domain, altDomain, datacenter, options.WanAddressesOutside);
        return _forms.GetOrAdd(key, new ResponderPool(new DnsBackend(zone, agent: "", state, options, time, logger), seed));
    }
}
