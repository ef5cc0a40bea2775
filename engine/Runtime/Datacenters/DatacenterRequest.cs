using System.Text;
using Praetor.Core;

namespace Praetor.Runtime.Datacenters;

/// <summary>Sends a request of the agent itself. A client agent asks the HTTP API of a server; a server answers by its type.</summary>
/// <param name="request">The request.</param>
/// <param name="cancellation">Ends the wait for the answer.</param>
/// <exception cref="IOException">No server answers.</exception>
public delegate ValueTask<DatacenterAnswer> DatacenterCall(DatacenterRequest request, CancellationToken cancellation);

/// <summary>A request of the agent itself. It may be sent more than once. Immutable.</summary>
/// <param name="Method">Method: GET, PUT or DELETE.</param>
/// <param name="Target">Escaped path with the query.</param>
public record DatacenterRequest(string Method, string Target)
{
    /// <summary>The token whose rights apply; empty for the anonymous one. Secret.</summary>
    public string Token { get; init; } = "";

    /// <summary>The body.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>The datacenter that the target names; empty for none.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>How long a server may wait for a change before it answers.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>Returns it as a blocking query, unless the index is 0.</summary>
    public DatacenterRequest After(long index, TimeSpan wait) =>
        index == 0 ? this : With($"index={index}&wait={wait.TotalSeconds}s") with { Wait = wait };

    /// <summary>Returns it with further parameters, which are escaped already.</summary>
    public DatacenterRequest With(string query) => this with { Target = $"{Target}{(Target.Contains('?') ? '&' : '?')}{query}" };

    /// <summary>Method and target, without the token.</summary>
    public sealed override string ToString() => $"{Method} {Target}";
}

/// <summary>A request whose members say what its target and body say. A server that makes one answers it from these.</summary>
/// <remarks>Target and body are made once, so a copy must not change those members.</remarks>
public abstract record TypedRequest : DatacenterRequest
{
    /// <summary>Takes the form in which another process gets it.</summary>
    protected TypedRequest(string method, string target, ReadOnlyMemory<byte> body = default, string datacenter = "")
        : base(method, target) => (Body, Datacenter) = (body, datacenter);
}

/// <summary>The answer to a <see cref="DatacenterRequest"/>. Thread-safe.</summary>
/// <param name="status">HTTP status.</param>
/// <param name="index">X-Consul-Index; 0 without one.</param>
/// <param name="body">JSON if the status is 200, otherwise the text of the error.</param>
public class DatacenterAnswer(int status, long index, ReadOnlyMemory<byte> body)
{
    /// <summary>HTTP status.</summary>
    public int Status { get; } = status;

    /// <summary>X-Consul-Index; 0 without one.</summary>
    public long Index => index;

    /// <summary>The body.</summary>
    public ReadOnlyMemory<byte> Body { get; } = body;

    /// <summary>About the memory that it holds.</summary>
    public int Bytes { get; init; } = body.Length;

    /// <summary>The body as text, for errors.</summary>
    public string Text => Encoding.UTF8.GetString(Body.Span);

    /// <summary>Why it has failed, where the status does not tell.</summary>
    public FailureKind Kind { get; init; }

    /// <summary>True if the token is unknown or lacks a permission.</summary>
    public bool IsOfToken => Kind is FailureKind.UnknownToken or FailureKind.Denied;

    /// <summary>True if the asker may not have it.</summary>
    public bool IsForbidden => Status == 403;

    /// <summary>True if there is no such thing.</summary>
    public bool IsNotFound => Status == 404;

    /// <summary>True if the request itself is refused, so that asking again will not help.</summary>
    public bool IsFinal => Status is >= 300 and < 500 and not 429;

    /// <summary>A refusal that this process has made.</summary>
    public static DatacenterAnswer Refused(int status, string text, FailureKind kind = FailureKind.Unspecified) =>
        new(status, 0, Encoding.UTF8.GetBytes(text)) { Kind = kind };

    /// <summary>The answer to a request that no server has answered.</summary>
    public static DatacenterAnswer Failed(string error, FailureKind kind = FailureKind.Unspecified) => Refused(500, error, kind);

    /// <summary>A refusal with <see cref="IsForbidden"/>.</summary>
    public static DatacenterAnswer Forbidden(string text, FailureKind kind = FailureKind.Unspecified) => Refused(403, text, kind);

    /// <summary>A refusal with <see cref="IsNotFound"/>.</summary>
    public static DatacenterAnswer NotFound(string text) => Refused(404, text);

    /// <summary>An answer of the HTTP API. The kind of a failure is known only if this process has made it.</summary>
    public static DatacenterAnswer Received(int status, long index, ReadOnlyMemory<byte> body, FailureKind? kind = null) =>
        new(status, index, body)
        {
            Kind = kind ?? (status >= 400 ? RequestFailure.OfWire(Encoding.UTF8.GetString(body.Span)).Kind : FailureKind.Unspecified),
        };

    /// <summary>Returns it with its value. The body is read only if another process has answered.</summary>
    public DatacenterAnswer<T> As<T>(Func<ReadOnlyMemory<byte>, T> read) where T : class => this as DatacenterAnswer<T> ?? new(this, read);
}

/// <summary>An answer that is a value or a failure. Thread-safe.</summary>
public sealed class DatacenterAnswer<T> : DatacenterAnswer where T : class
{
    private readonly Func<ReadOnlyMemory<byte>, T>? _read;

    /// <summary>A value that this process has made.</summary>
    public DatacenterAnswer(T value, long index = 0) : base(200, index, default) => Value = value;

    /// <summary>A failure, or an answer whose body is read at the first use of its value.</summary>
    public DatacenterAnswer(DatacenterAnswer given, Func<ReadOnlyMemory<byte>, T>? read = null)
        : base(given.Status, given.Index, given.Body) => (Kind, _read) = (given.Kind, read);

    /// <summary>Null for a failure.</summary>
    public T? Value => field ??= Status == 200 ? _read!(Body) : null;
}
