using System.Text;
using Praetor.Core;

namespace Praetor.Runtime.Datacenters;

/// <summary>Sends a request of the agent itself. A client agent asks the HTTP API of a server; a server answers its subject.</summary>
/// <param name="request">The request.</param>
/// <param name="cancellation">Ends the wait for the answer.</param>
/// <exception cref="IOException">No server answers.</exception>
public delegate ValueTask<DatacenterAnswer> DatacenterCall(DatacenterRequest request, CancellationToken cancellation);

/// <summary>A request of the agent itself. It may be sent more than once. Immutable.</summary>
/// <param name="Method">Method: GET, PUT or DELETE.</param>
/// <param name="Target">Escaped path with the query.</param>
public sealed record DatacenterRequest(string Method, string Target)
{
    /// <summary>The token whose rights apply; empty for the anonymous one. Secret.</summary>
    public string Token { get; init; } = "";

    /// <summary>The body.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>What target and body say, as a value for a server that answers itself. Null if a client has made the request.</summary>
    public object? Subject { get; init; }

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
    public override string ToString() => $"{Method} {Target}";
}

/// <summary>The answer to a <see cref="DatacenterRequest"/>. Thread-safe.</summary>
/// <param name="status">HTTP status.</param>
/// <param name="index">X-Consul-Index; 0 without one.</param>
/// <param name="body">JSON if the status is 200, otherwise the text of the error.</param>
public sealed class DatacenterAnswer(int status, long index, ReadOnlyMemory<byte> body)
{
    /// <summary>The result or the exception, if this process has made the answer. Otherwise what <see cref="Read"/> has kept.</summary>
    public object? Value { get; set; }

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

    /// <summary>An answer that this process has made.</summary>
    public static DatacenterAnswer Of(object value, long index = 0) => new(200, index, default) { Value = value };

    /// <summary>A refusal that this process has made.</summary>
    public static DatacenterAnswer Refused(int status, string text, FailureKind kind = FailureKind.Unspecified) =>
        new(status, 0, Encoding.UTF8.GetBytes(text)) { Kind = kind };

    /// <summary>The answer to a request that no server has answered.</summary>
    public static DatacenterAnswer Failed(string error, FailureKind kind = FailureKind.Unspecified) => Refused(500, error, kind);

    /// <summary>
    /// An answer of the HTTP API. If this process has made it, <paramref name="shared"/> is its result, exception or kind of failure.
    /// </summary>
    public static DatacenterAnswer Received(int status, long index, ReadOnlyMemory<byte> body, object? shared = null) =>
        new(status, index, body)
        {
            Value = shared is FailureKind ? null : shared,
            Kind = status >= 400 && shared is null
                ? RequestFailure.OfWire(Encoding.UTF8.GetString(body.Span)).Kind
                : shared as FailureKind? ?? FailureKind.Unspecified,
        };

    /// <summary>Returns the value, and reads the body only if there is none. All callers must use the same type.</summary>
    public T Read<T>(Func<ReadOnlyMemory<byte>, T> read) where T : class => (T)(Value ??= read(Body));
}
