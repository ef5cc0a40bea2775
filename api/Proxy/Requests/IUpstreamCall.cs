using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Messages;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>One try of a request at an instance, in either version of HTTP.</summary>
internal interface IUpstreamCall
{
    /// <summary>Valid from the return of <see cref="SendAsync"/> until <see cref="EndAsync"/>, as is <see cref="Body"/>.</summary>
    ResponseHead Response { get; }

    /// <summary>Null if the response has none.</summary>
    IBody? Body { get; }

    /// <summary>The connection; null if other calls share it.</summary>
    Link? Link => null;

    /// <summary>After a reset: true if the instance may have closed the pooled connection just before the request arrived.</summary>
    bool MayBeStale => false;

    /// <summary>Begins to send, and returns with the head of the response.</summary>
    /// <exception cref="UpstreamException">There is no response.</exception>
    /// <exception cref="OddRequestException">There is none, and the request is to blame.</exception>
    ValueTask SendAsync(RequestHead request, RequestBody? body, CancellationToken cancellation);

    /// <summary>Ends the call in any state. Afterwards it no longer reads the request's body.</summary>
    ValueTask EndAsync();
}

/// <summary>An instance has refused a request for its form. That says nothing about its health.</summary>
internal sealed class OddRequestException(int status) : IOException("the instance does not take this request")
{
    public int Status => status;
}
