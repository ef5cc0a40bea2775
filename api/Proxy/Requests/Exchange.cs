using System.Runtime.CompilerServices;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Listeners;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Security;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>A request of a client from its head to the end of its response (dataplane 11.1). Subclasses speak one version of HTTP each.</summary>
internal abstract class Exchange
{
    private readonly Forwarder _forwarder;
    private readonly CountedBody _counted;

    protected Exchange(Connection connection, RequestHead request, Watchdog watchdog)
    {
        (Connection, Request, Watchdog) = (connection, request, watchdog);
        Entrance = connection.Entrance!;
        Record = new CallRecord(connection, request);
        _forwarder = new Forwarder(this);
        _counted = new CountedBody(this);
    }

    public Connection Connection { get; }

    /// <summary>The rules as they were when the request began.</summary>
    public Entrance Entrance { get; private set; }

    public RequestHead Request { get; }

    public Watchdog Watchdog { get; }

    public CallRecord Record { get; }

    /// <summary>After a response has broken off: true if that was in reading from the instance, not in writing to the client.</summary>
    public bool WasReading => _counted.IsReading;

    /// <summary>Tells a client that waits for it to send its body.</summary>
    public abstract ValueTask ContinueAsync();

    /// <summary>After a response that accepts a WebSocket: copies bytes both ways until it ends.</summary>
    public abstract Task TunnelAsync(Link upstream);

    /// <summary>Sends the response. If this fails, no other can follow.</summary>
    public ValueTask RespondAsync(ResponseHead response, IBody? body)
    {
        Record.Status = response.Status;
        if (Entrance.Log is not null)
            Record.KeepHeaders(response);
        (_counted.Source, _counted.IsReading) = (body, false);
        return WriteAsync(response, body is null ? null : _counted);
    }

    protected abstract ValueTask WriteAsync(ResponseHead response, IBody? body);

    /// <summary>Answers <see cref="Request"/>. It throws if the response broke off; the caller then resets the stream or closes the connection.</summary>
    /// <param name="body">Null if the request has none.</param>
    /// <param name="answer">The answer to a request that could not be read. Optional.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    protected async ValueTask ServeAsync(IBody? body, Answer? answer)
    {
        Entrance = Connection.Entrance!;
        Record.Begin();
        try
        {
            answer ??= RequestHygiene.Check(Request, body is not null) ?? Entrance.Hygiene?.Apply(Request) ?? await AdmitAsync().ConfigureAwait(false)
                ?? (Entrance.Page is { } page
                    ? await page(Request).ConfigureAwait(false)
                    : await _forwarder.ForwardAsync(body).ConfigureAwait(false));
            if (answer is null)
                return;
            (Record.Flags, Record.Details) = (answer.Flags, answer.Details);
            Connection.Services.Options.OnAnswer?.Invoke(answer);
            Watchdog.Watch(ProxyLimits.IdleRequest);
            await RespondAsync(answer.For(Request, out IBody? text), text).ConfigureAwait(false);
        }
        catch (Exception error) when (Link.IsBreak(error))
        {
            Record.Flags =
                Watchdog.Reason switch { Expiry.Deadline => "UT", Expiry.Idle => "SI", Expiry.None when WasReading => "UC", _ => "DC" };
            throw;
        }
        finally
        {
            Entrance.Stats.Requests.Add(Record.Status, Record.Elapsed);
            Entrance.Log?.Write(Record);
        }
    }

    /// <summary>Sets the headers that the proxy vouches for, and asks the intentions and the rate limit. Returns null if the request may pass.</summary>
    private async ValueTask<Answer?> AdmitAsync()
    {
        (HeaderList headers, Caller? caller, AccessRules? access) = (Request.Headers, Connection.Caller, Entrance.Access);
        string? forwarded = access?.IsGateway(caller) == true ? headers.Find(Caller.Header) : null;
        headers.RemoveEverySpelling(Caller.Header);
        Entrance.Forwarded?.DropForged(headers, Connection.Source);
        if (caller is not null && Entrance.NamesCaller)
            headers.Add(Caller.Header, forwarded is null ? caller.Description : $"{forwarded},{caller.Description}");
        if (headers.Find("x-forwarded-proto") is null)
            headers.Add("x-forwarded-proto", Entrance.Tls is null ? "http" : "https");
        if (headers.Find("x-request-id") is null)
            headers.Add("x-request-id", NewRequestId());
        if (access is null)
            return null;
        IReadOnlyList<VerifiedToken> tokens = access.Verifiers.Length > 0 ? await TokenVerifier.VerifyAsync(access.Verifiers, Request, Watchdog.Token).ConfigureAwait(false) : [];
        if (access.Allows(caller, forwarded, Request, tokens))
            return Entrance.Limiter?.TryTake(Request) == false ? _forwarder.RefuseForRate() : null;
        Connection.NoteDenied(forwarded);
        return Answer.Denied;
    }

    /// <summary>A UUID of version 4. It is no secret, so it need not cost the system call of <see cref="Guid.NewGuid"/>.</summary>
    private static string NewRequestId()
    {
        Span<byte> bytes = stackalloc byte[16];
        Random.Shared.NextBytes(bytes);
        (bytes[6], bytes[8]) = ((byte)((bytes[6] & 0x0F) | 0x40), (byte)((bytes[8] & 0x3F) | 0x80));
        return new Guid(bytes, bigEndian: true).ToString();
    }

    /// <summary>The body of the response, with its bytes counted as activity.</summary>
    private sealed class CountedBody(Exchange exchange) : IBody
    {
        public IBody? Source { get; set; }

        /// <summary>True while the instance owes the next piece.</summary>
        public bool IsReading { get; set; }

        public HeaderList? Trailers => Source!.Trailers;

        public bool TryRead(out ReadOnlyMemory<byte> piece)
        {
            IsReading = true;
            bool hasArrived = Source!.TryRead(out piece);
            IsReading = false;
            exchange.Record.BytesSent += piece.Length;
            if (!piece.IsEmpty)
                exchange.Watchdog.Touch();
            return hasArrived;
        }

        public ValueTask WaitAsync(CancellationToken cancellation)
        {
            IsReading = true;
            return Source!.WaitAsync(cancellation);
        }
    }
}
