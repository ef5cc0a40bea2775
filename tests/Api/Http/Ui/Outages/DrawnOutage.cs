namespace Praetor.Tests.Http.Ui.Outages;

/// <summary>One planted cause, or none, in an estate with its everyday failures. It knows nothing of how causes are found.</summary>
internal sealed class DrawnOutage
{
    public const string LostPlace = "lost place", SickPlace = "sick place", LostHost = "lost host", BadVersion = "bad version";
    public const string Database = "database", Crash = "crash", SickHost = "sick host";

    /// <summary>A planted group has so many hosts or instances at least. Two or three fail together by chance, too.</summary>
    private const int LeastPlanted = 4;

    private static readonly string[] s_outputs =
    [
        "dial tcp OWN: connect: connection refused",
        "Get \"http://OWN/health\": context deadline exceeded",
        "HTTP GET http://OWN/health: 503 Service Unavailable Output: ",
        "HTTP GET http://OWN/health: 500 Internal Server Error Output: not ready",
        "TTL expired",
        "out of memory",
    ];

    private DrawnOutage(Random random) => Estate = new DrawnEstate(random);

    public DrawnEstate Estate { get; }

    /// <summary>What has to be named. Null if nothing was planted, or only something that leaves no trace of its own.</summary>
    public Mishap? Planted { get; private set; }

    /// <summary>All that has happened, also in everyday life.</summary>
    public IEnumerable<Mishap> Mishaps => Estate.Hosts
        .SelectMany(static host => host.Instances.Select(static each => each.FailsBy).Append(host.DownBy)).OfType<Mishap>().Distinct();

    /// <summary>Draws estates until one has room for the kind of outage that the seed wants.</summary>
    public static DrawnOutage Of(int seed)
    {
        var random = new Random(seed);
        int kind = random.Next(12);
        DrawnOutage outage = new(random);
        while (!outage.TryBegin(kind))
            outage = new(random);
        outage.AddEverydayFailures();
        return outage;
    }

    private bool TryBegin(int kind) => kind switch
    {
        0 => Plant(HitPlace(LostPlace)),
        1 => Plant(HitPlace(SickPlace)),
        2 => Plant(LoseHost()),
        3 => Plant(BreakVersion()),
        4 => Plant(StopDatabase(isNamed: true)),
        5 => Plant(BreakService(Crash, LeastPlanted, share: 1)),
        6 or 7 => StopDatabase(isNamed: false) is not null,
        8 => BreakService("overload", LeastPlanted, share: 0.5) is not null,
        9 => KillHostsOfService(),
        10 => Scatter(),
        _ => true,
    };

    private bool Plant(Mishap? mishap) => (Planted = mishap) is not null;

    /// <summary>Null if there is none.</summary>
    private List<T>? OneOf<T>(IEnumerable<List<T>> groups, int least) => Estate.Shuffled(groups).Find(group => group.Count >= least);

    /// <summary>A zone, a rack or a kernel takes its hosts down, or lets them live and makes their services fail.</summary>
    private Mishap? HitPlace(string kind)
    {
        string key = Estate.Any("zone", "rack", "kernel");
        IEnumerable<List<DrawnHost>> places = Estate.Clients.GroupBy(host => host.Meta[key]).Select(static same => same.ToList());
        if (OneOf(places.Where(place => 2 * place.Count <= Estate.Clients.Count), LeastPlanted) is not { } hosts)
            return null;
        var mishap = new Mishap(kind) { Hosts = [.. hosts] };
        double share = Estate.Any(1, 1, 0.85);
        string? shared = Estate.Chance(0.5) ? Estate.Any(s_outputs) : null;
        foreach (DrawnHost host in kind == LostPlace ? hosts : [])
            host.DownBy = Estate.Chance(share) ? mishap : null;
        foreach (DrawnInstance each in kind == SickPlace ? hosts.SelectMany(static host => host.Instances) : [])
        {
            if (Estate.Chance(share))
                each.Fail(mishap, shared ?? Estate.Any(s_outputs));
        }

        return mishap;
    }

    private Mishap? LoseHost()
    {
        DrawnHost host = Estate.Any(Estate.Clients);
        return host.Instances.Count < LeastPlanted ? null : host.DownBy = new Mishap(LostHost) { Hosts = [host] };
    }

    private Mishap? BreakVersion()
    {
        static bool IsNew(DrawnInstance each) => each.Tags.Contains("v2");
        IEnumerable<List<DrawnInstance>> halfway = Estate.Services.Where(static all => all.Count(static each => !IsNew(each)) >= 2);
        return OneOf(halfway.Select(static all => all.FindAll(IsNew)), LeastPlanted) is { } fresh ? Hit(BadVersion, fresh, 1) : null;
    }

    private Mishap? BreakService(string kind, int least, double share) =>
        OneOf(Estate.Services, least) is { } instances ? Hit(kind, instances, share) : null;

    private Mishap Hit(string kind, List<DrawnInstance> instances, double share)
    {
        var mishap = new Mishap(kind) { Instances = [.. instances] };
        string output = Estate.Any(s_outputs);
        foreach (DrawnInstance each in instances.Where(_ => Estate.Chance(share)))
            each.Fail(mishap, output);
        return mishap;
    }

    /// <summary>The services that need a database follow it, often those of one pool. Their outputs may name its address.</summary>
    private Mishap? StopDatabase(bool isNamed)
    {
        List<DrawnInstance> database = Estate.Services.MinBy(static all => all.Count)!;
        int pool = Estate.Any(Estate.Clients).Pool;
        bool isOfPool = Estate.Chance(0.5);
        List<DrawnInstance> dependent = [.. Estate.Shuffled(Estate.Services)
            .Where(all => all != database && all.TrueForAll(each => each.Host.Pool == pool || (!isOfPool && each.Host.Pool >= 0)))
            .Take(Estate.Scaled(2, Estate.Services.Count * 2 / 3)).SelectMany(static all => all)];
        if (dependent.Count < LeastPlanted)
            return null;
        string address = $"{database[0].Host.Address}:{database[0].Port}";
        var mishap = new Mishap(Database) { Address = address };
        database.ForEach(each => each.Fail(mishap, "no space left on device"));
        string output = isNamed ? $"HTTP GET http://OWN/health: 503 Output: dial tcp {address}: refused" : Estate.Any(s_outputs);
        double share = Estate.Any(1, 1, 0.9, 0.6);
        foreach (DrawnInstance each in dependent.Where(_ => Estate.Chance(share)))
            each.Fail(mishap, output);
        return mishap;
    }

    /// <summary>A service uses up the memory of each client that it runs on.</summary>
    private bool KillHostsOfService()
    {
        if (OneOf(Estate.Services.Where(static all => all.TrueForAll(static each => each.Host.Pool >= 0)), LeastPlanted) is not { } leaking)
            return false;
        var mishap = new Mishap("leak") { Hosts = [.. leaking.Select(static each => each.Host)] };
        leaking.ForEach(each => each.Host.DownBy = mishap);
        return true;
    }

    /// <summary>Many hosts and instances fail, each for a reason of its own.</summary>
    private bool Scatter()
    {
        FailByChance(instances: Estate.Any(0, 0.1, 0.3), lostHosts: Estate.Any(0, 0.1, 0.2), sickHosts: 0);
        return true;
    }

    private void AddEverydayFailures()
    {
        FailByChance(Estate.Any(0, 0.005, 0.01, 0.03, 0.05), lostHosts: Estate.Any(0, 0, 0.01, 0.03), sickHosts: Estate.Any(0, 0, 0.02));
        if (Estate.Chance(0.2))
            BreakService("forgotten service", least: 1, share: 1);
        if (Estate.Chance(0.2))
            FailPair();
        foreach (DrawnHost host in Estate.Clients.Where(host => host.DownBy is null && Estate.Chance(0.01)))
            host.IsInMaintenance = true;
    }

    private void FailByChance(double instances, double lostHosts, double sickHosts)
    {
        foreach (DrawnHost host in Estate.Clients)
        {
            if (Estate.Chance(lostHosts))
                FailHost(host, isLost: true);
            if (Estate.Chance(sickHosts))
                FailHost(host, isLost: false);
            foreach (DrawnInstance each in host.Instances.Where(_ => Estate.Chance(instances)))
                each.Fail(new Mishap("chance"), Estate.Any(s_outputs));
        }
    }

    /// <summary>Two hosts fail, and happen to be of one batch.</summary>
    private void FailPair()
    {
        string batch = Estate.Any(Estate.Clients).Meta["batch"];
        bool areLost = Estate.Chance(0.5);
        foreach (DrawnHost host in Estate.Clients.Where(host => host.Meta["batch"] == batch).Take(2))
            FailHost(host, areLost);
    }

    private void FailHost(DrawnHost host, bool isLost)
    {
        var mishap = new Mishap(isLost ? LostHost : SickHost) { Hosts = [host] };
        string output = Estate.Any(s_outputs);
        if (isLost)
            host.DownBy ??= mishap;
        else
            host.Instances.ForEach(each => each.Fail(mishap, output));
    }
}
