using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Praetor.Core.Background;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http;

/// <summary>
/// What carries one request and its answer: HTTP/1.1, a stream of HTTP/2, or a call of another agent. Only <see cref="ApiRequest"/> uses
/// it. <see cref="ClientGone"/> and <see cref="Abort"/> are thread-safe.
/// </summary>
internal interface IExchange
{
    /// <summary>Method as sent.</summary>
    string Method { get; }

    /// <summary>Target as sent.</summary>
    ReadOnlyMemory<char> Target { get; }

    /// <summary>The host that the request names; null for none.</summary>
    string? Host { get; }

    /// <summary>Headers of the request. They may be changed before it is passed on.</summary>
    HeaderList Headers { get; }

    /// <summary>Announced length of the body; null without one.</summary>
    long? ContentLength { get; }

    /// <summary>About the bytes of the target and the headers.</summary>
    int HeadBytes => Target.Length;

    /// <summary>True if an unread body stays with its client or in the kernel, and holds up no other request.</summary>
    bool MayWaitUnread => false;

    /// <summary>The body of the request.</summary>
    PipeReader Body { get; }

    /// <summary>The client; null if it has no address. The port is 0 in a forwarded request.</summary>
    IPEndPoint? Client { get; }

    /// <summary>The agent that passed the request on; null if its client is connected here.</summary>
    ForwardingAgent? Agent => null;

    /// <summary>The socket, if it carries nothing but this answer, and takes it without a copy; otherwise null.</summary>
    Socket? OwnSocket => null;

    /// <summary>Cancelled when the client can no longer read the answer. The first use may allocate.</summary>
    CancellationToken ClientGone { get; }

    /// <summary>True if status and headers can no longer change.</summary>
    bool HasStarted { get; }

    /// <summary>Starts the answer, and returns the output for its body. The head leaves with the first flush, or at the end.</summary>
    PipeWriter Start(AnswerHead head);

    /// <summary>Lets go of what only the answer needs, if that has not started.</summary>
    void Trim()
    {
    }

    /// <summary>Breaks the connection or the stream, so that the client does not take a part of the answer for the whole.</summary>
    void Abort();

    /// <summary>Aborts after a time, unless the result is disposed. A timer can still fire while it is disposed.</summary>
    ITimer AbortAfter(TimeSpan limit, TimeProvider time) =>
        new DutyTimer(time, "time limit of a request", Abort).After(limit);
}

/// <summary>The agent that passed a request on.</summary>
/// <param name="Node">Its node name.</param>
/// <param name="MayRepeatAsStream">True if it has sent a read as a call, and can send it again as a stream.</param>
/// <param name="WholeBytes">The longest answer that it then takes in one message.</param>
internal sealed record ForwardingAgent(string Node, bool MayRepeatAsStream, long WholeBytes);
