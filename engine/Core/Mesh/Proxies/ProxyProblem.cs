using Praetor.Core.Acl;

namespace Praetor.Core.Mesh.Proxies;

/// <summary>What a problem does to a proxy. The names are sent to other agents, and must stay.</summary>
public enum ProblemKind
{
    /// <summary>Something is left out or not current. The text may name any service.</summary>
    Configuration,

    /// <summary>All calls to the subject, a service, fail.</summary>
    Calls,

    /// <summary>The calls to one named port of the subject, a service, fail.</summary>
    NamedPort,

    /// <summary>The subject, a listener, cannot be opened.</summary>
    Bind,

    /// <summary>A listener of a gateway stays closed for lack of a certificate.</summary>
    ClosedListener,

    /// <summary>The plan cannot be had, or closes all listeners.</summary>
    Plan,

    /// <summary>The subject, a certificate, cannot be had or renewed.</summary>
    Certificate,

    /// <summary>Clients speak another protocol than their listener.</summary>
    Protocol,

    /// <summary>The plan is right, but has no view, so that each change costs a server more. No call is harmed.</summary>
    NoView,

    /// <summary>Nothing is left out, as for an extension that has nothing to do. It is only logged.</summary>
    Remark,

    /// <summary>An override, a required extension or a resource cannot be made, and the user has to mend it.</summary>
    Broken,

    /// <summary>Calls pass without the external authorizer that is configured for them.</summary>
    Authorizer,
}

/// <summary>Something that is wrong with a plan, an input or a proxy. Immutable.</summary>
/// <param name="Text">For people.</param>
/// <param name="Kind">For code.</param>
/// <param name="Subject">The name of what it concerns, if the kind has a subject.</param>
public sealed record ProxyProblem(string Text, ProblemKind Kind = ProblemKind.Configuration, string Subject = "")
{
    /// <summary>True if the proxy's token is unknown or lacks a permission.</summary>
    public bool IsOfToken { get; init; }

    /// <summary>False if the leader must not get it.</summary>
    public bool IsReported => Kind != ProblemKind.Remark;

    /// <summary>The problem that all calls to a service fail.</summary>
    public static ProxyProblem OfCalls(string service, string reason) =>
        new($"calls to {Codec.GoQuote.Quote(service)} fail: {reason}", ProblemKind.Calls, service);

    /// <summary>Returns the text for another reader than the proxy, who may not know of the called service.</summary>
    public string ShownTo(Authorizer rights) => Kind switch
    {
        ProblemKind.Calls when !rights.ServiceRead(Subject) => "calls fail to a service that this token may not read",
        ProblemKind.NamedPort when !rights.ServiceRead(Subject) => "calls fail to a port of a service that this token may not read",
        _ => Text,
    };

    /// <summary>Returns the problem of an input that has failed; null without a failure.</summary>
    public static ProxyProblem? Of(DatacenterFailure? failure, ProblemKind kind, string subject) =>
        failure is null ? null : new($"{subject}: {failure.Text}", kind, subject) { IsOfToken = failure.IsOfToken };
}
