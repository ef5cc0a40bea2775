using System.Net;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Fairness;

namespace Praetor.Api.Http.Fairness;

/// <summary>Identifies a client. Texts are hashed with the random seed of the process, so a key has a fixed size and contains no secret.</summary>
/// <param name="Address">Its address; null on a Unix socket.</param>
/// <param name="Agent">Hash of the name of the agent that it asked.</param>
/// <param name="Token">Hash of its token, or one of the constants.</param>
internal readonly record struct ClientKey(IPAddress? Address, int Agent, long Token)
{
    public const long NoToken = long.MaxValue;

    /// <summary>All tokens that are not known to be valid. Otherwise each invented token would be a new client.</summary>
    public const long UnknownToken = long.MinValue;
}

/// <summary>One client of an agent. Thread-safe, except where the lock of <see cref="ClientTable"/> is named.</summary>
internal sealed class ClientAccount(ClientKey key, string address, string agent)
{
    /// <summary>Further routes share one row for each lane.</summary>
    public const int MaxRoutes = 16;

    public const string Others = "(others)";

    private const int BusyRate = 2000;

    private RouteUsage[] _routes = [];
    private long _timedWrites;
    private long _timedWriteTicks;

    public ClientKey Key => key;

    public string Address => address;

    public string Agent => agent;

    /// <summary>Accessor of its token, once this agent has resolved it.</summary>
    public string Accessor { get; set; } = key.Token switch { ClientKey.NoToken => "", ClientKey.UnknownToken => "(unknown)", _ => "(unresolved)" };

    /// <summary>Needs the lock.</summary>
    public Standing Standing { get; } = new();

    /// <summary>Null unless the client is slowed.</summary>
    public Throttle? Throttle { get; set; }

    /// <summary>How many of its next requests are measured. A lost update only changes the sample.</summary>
    public int ToMeasure { get; set; }

    /// <summary>True if its sample is drawn by chance, because all cores would keep writing <see cref="ToMeasure"/>.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>True while it is light and another client is heavy. Its writes may then wait behind those of that client.</summary>
    public bool HasTimedWrites { get; set; }

    /// <summary>False if the table does not contain it, so that a connection must search again.</summary>
    public bool IsListed { get; set; }

    public int IdlePeriods { get; private set; }

    public RouteUsage[] Routes => Volatile.Read(ref _routes);

    /// <summary>Returns the row of a route, whose name is compared by reference.</summary>
    public RouteUsage UsageOf(Route asked, Lane lane)
    {
        string route = asked.Name;
        while (true)
        {
            RouteUsage[] known = Routes;
            foreach (RouteUsage usage in known)
            {
                if (ReferenceEquals(usage.Route, route) && usage.Lane == lane)
                    return usage;
            }

            if (known.Length >= MaxRoutes && route != Others)
                route = Others;
            else
                Interlocked.CompareExchange(ref _routes, [.. known, new RouteUsage(route, lane, route != Others && asked.IsWrite)], known);
        }
    }

    public void AddTimedWrite(TimeSpan elapsed)
    {
        Interlocked.Increment(ref _timedWrites);
        Interlocked.Add(ref _timedWriteTicks, elapsed.Ticks);
    }

    /// <summary>Puts the figures of a period into <see cref="Standing"/>. Needs the lock.</summary>
    public void EndPeriod(TimeSpan length)
    {
        (Standing.Load, Standing.WriteLoad, Standing.Rate) = (0, 0, 0);
        Standing.TimedWriteRate = Interlocked.Exchange(ref _timedWrites, 0) / length.TotalSeconds;
        Standing.TimedWriteWaiting = (double)Interlocked.Exchange(ref _timedWriteTicks, 0) / length.Ticks;
        foreach (RouteUsage usage in Routes)
        {
            usage.EndPeriod(length);
            Standing.Load += usage.Load;
            Standing.WriteLoad += usage.IsWrite ? usage.Load : 0;
            Standing.Rate += usage.Lane == Lane.Blocking ? 0 : usage.Rate;
        }

        IsBusy = Standing.Rate >= BusyRate;
        IdlePeriods = Standing.Load > 0 ? 0 : IdlePeriods + 1;
    }
}
