namespace Praetor.Api.Hosting.Gossip;

/// <summary>What holds a token outside of <c>acl.tokens</c>. Wire format: the value is a letter of the tag.</summary>
internal enum Holder : byte
{
    /// <summary><c>acl.tokens.agent_recovery</c>, which the cluster does not know.</summary>
    Recovery = (byte)'r',

    /// <summary>A service or check in the configuration.</summary>
    File = (byte)'f',

    Watch = (byte)'w',

    /// <summary>The catalog sync of Kubernetes.</summary>
    Sync = (byte)'k',

    /// <summary>A service or check that was registered through the API.</summary>
    Api = (byte)'a',

    /// <summary>An Envoy, or a built-in proxy in a process of its own.</summary>
    Proxy = (byte)'p',

    /// <summary>A gRPC client that follows xDS without a proxy.</summary>
    Grpc = (byte)'g',
}

/// <summary>An entry of the tag <see cref="UsedSecrets.HoldingsTag"/>.</summary>
/// <param name="Holder">What has the token.</param>
/// <param name="Mark">The mark of the token; empty for one that is no UUID.</param>
internal sealed record Holding(Holder Holder, string Mark)
{
    /// <summary>The last entry of an agent that may hold more tokens than it lists.</summary>
    public const string More = "+";

    /// <summary>True if the token is in a file that a reload reads.</summary>
    public bool IsReloaded => Holder is Holder.File or Holder.Watch;

    /// <summary>True for a program that only asks the agent. A known token is enough for that, also on a stolen host.</summary>
    public bool IsAsker => Holder is Holder.Proxy or Holder.Grpc;

    /// <summary>The holder, for people.</summary>
    public string Name => Holder switch
    {
        Holder.Recovery => "agent_recovery",
        Holder.File => "a service or check of its files",
        Holder.Watch => "a watch",
        Holder.Sync => "kubernetes.sync.token",
        Holder.Proxy => "a proxy",
        Holder.Grpc => "a gRPC client of xDS",
        _ => "a service or check from the API",
    };

    public string Entry => $"{(char)Holder}{Mark}";

    public static IEnumerable<Holding> In(string tag) =>
        from entry in tag.Split(',', StringSplitOptions.RemoveEmptyEntries)
        where entry != More
        select new Holding((Holder)entry[0], entry[1..]);
}
