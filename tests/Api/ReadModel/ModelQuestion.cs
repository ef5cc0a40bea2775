using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Tests.State.Rows;

namespace Praetor.Tests.ReadModel;

/// <summary>A question that a client repeats while the catalog changes.</summary>
internal abstract class ModelQuestion(ModelToken token)
{
    public ModelToken Token => token;

    /// <summary>The view that answers it at a client agent; null if only a server does.</summary>
    public ViewTopic? Topic { get; init; }

    /// <summary>Asks, and returns how the answer differs from the model's; null if it does not.</summary>
    public abstract Task<string?> AskAsync(Moment moment, Random random);
}

/// <summary>A root of a server or of a view, with the model that it must equal.</summary>
internal sealed record Moment(AskedAgent Agent, StateRoot Root, CatalogModel Model, Caller Caller, View? View = null);
