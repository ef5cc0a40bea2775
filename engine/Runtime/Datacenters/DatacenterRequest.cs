using System.Text;
using Praetor.Core;
using Praetor.Core.Background;

namespace Praetor.Runtime.Datacenters;

/// <summary>Sends a request of the agent itself. A client agent sends it to a server, and a server answers it itself.</summary>
/// <param name="request">The request.</param>
/// <param name="cancellation">Ends the wait for the answer.</param>
/// <exception cref="IOException">No server answers.</exception>
public delegate ValueTask<DatacenterAnswer> DatacenterCall(DatacenterRequest request, CancellationToken cancellation);

/// <summary>A request of the agent itself. It may be sent more than once. Immutable.</summary>
/// <param name="Method">Method: GET, PUT or DELETE.</param>
/// <param name="Resource">Escaped path with the query.</param>
public record DatacenterRequest(string Method, string Resource)
{
    /// <summary>Escaped path with the query, without index and wait.</summary>
    public virtual string Resource { get; } = Resource;

    /// <summary>The token whose rights apply; empty for the anonymous one. Secret.</summary>
    public string Token { get; init; } = "";

    /// <summary>The body.</summary>
    public virtual ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>The datacenter that the target names; empty for none.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>How long a server may wait for a change before it answers.</summary>
    public TimeSpan Wait { get; private init; }

    /// <summary>What is sent over HTTP: the resource, with index and wait if it is a blocking query.</summary>
    public string Target => Resource is var resource && Index != 0
        ? $"{resource}{(resource.Contains('?') ? '&' : '?')}index={Index}&wait={Wait.TotalSeconds}s"
        : resource;

    private long Index { get; init; }

    /// <summary>Returns it as a blocking query, unless the index is 0.</summary>
    public DatacenterRequest After(long index, TimeSpan wait) => index == 0 ? this : this with { Index = index, Wait = wait };

    /// <summary>Returns it with a wait of at most this length.</summary>
    public DatacenterRequest Within(TimeSpan longest) => Wait > longest ? this with { Wait = longest } : this;

    /// <summary>Sends it, and gives up on a response that is overdue.</summary>
    /// <param name="send">Sends it.</param>
    /// <param name="time">Clock.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <param name="wait">Counts in place of <see cref="Wait"/>. Optional.</param>
    public async ValueTask<DatacenterAnswer> SendAsync(
        DatacenterCall send, TimeProvider time, CancellationToken cancellation, TimeSpan? wait = null)
    {
        using var limit = time.Deadline(TimeSpan.FromSeconds(Math.Max(30, (wait ?? Wait).TotalSeconds * 1.5)));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        return await send(this, either.Token).ConfigureAwait(false);
    }

    /// <summary>Method and target, without the token.</summary>
    public sealed override string ToString() => $"{Method} {Target}";
}

/// <summary>A write that a server takes from its members. Resource and body are made only if it goes to another process.</summary>
/// <param name="Method">PUT.</param>
/// <param name="Resource">Given if it is at hand. Otherwise the request overrides it.</param>
public abstract record TypedRequest(string Method, string Resource = "") : DatacenterRequest(Method, Resource);

/// <summary>The answer to a <see cref="DatacenterRequest"/>. Thread-safe.</summary>
/// <param name="failure">Null for a success.</param>
/// <param name="index">The index of the state that it shows; 0 without one.</param>
/// <param name="body">What the HTTP API has sent.</param>
public class DatacenterAnswer(DatacenterFailure? failure, long index = 0, ReadOnlyMemory<byte> body = default)
{
    /// <summary>An answer of the HTTP API. Its body is JSON if the status is 200, otherwise the text of the error.</summary>
    public DatacenterAnswer(int status, long index, ReadOnlyMemory<byte> body, FailureKind? kind = null)
        : this(status == 200 ? null : DatacenterFailure.Received(status, Encoding.UTF8.GetString(body.Span), kind), index, body)
    {
    }

    /// <summary>Null for a success.</summary>
    public DatacenterFailure? Failure => failure;

    /// <summary>The index of the state that it shows; 0 without one.</summary>
    public long Index => index;

    /// <summary>What the HTTP API has sent.</summary>
    public ReadOnlyMemory<byte> Body { get; } = body;

    /// <summary>About the memory that it holds.</summary>
    public int Bytes { get; init; } = body.Length;

    /// <summary>HTTP status, for those who speak HTTP.</summary>
    public int Status => failure?.Status ?? 200;

    /// <summary>The text of the failure, or else the body.</summary>
    public string Text => failure?.Text ?? Encoding.UTF8.GetString(Body.Span);

    /// <summary>The answer to a request that no server has answered.</summary>
    public static DatacenterAnswer Failed(string error) => new(new DatacenterFailure(error));

    /// <summary>Returns its value, or null for a failure. The body is parsed only if it has come by HTTP.</summary>
    public T? ValueOf<T>(Func<ReadOnlyMemory<byte>, T> parse) where T : class =>
        Failure is null ? (this as DatacenterAnswer<T>)?.Value ?? parse(Body) : null;
}

/// <summary>An answer that is a value or a failure. Thread-safe.</summary>
public sealed class DatacenterAnswer<T> : DatacenterAnswer where T : class
{
    /// <summary>A value that this process has made.</summary>
    public DatacenterAnswer(T value, long index = 0) : base(null, index) => Value = value;

    /// <summary>A failure.</summary>
    public DatacenterAnswer(DatacenterFailure failure) : base(failure)
    {
    }

    /// <summary>Null for a failure.</summary>
    public T? Value { get; }
}
