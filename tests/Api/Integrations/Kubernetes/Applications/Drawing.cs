using System.Collections.Immutable;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>Draws pods, Services and config entries. All come from small sets of names and numbers, so that they often meet.</summary>
internal sealed class Drawing(Random random)
{
    public static readonly int[] PodPorts = [8080, 9090, 5432];

    private const int Addresses = 12;

    private static readonly string[] s_portNames = ["http", "admin", "data"];
    private static readonly int[] s_frontPorts = [80, 8080, 5432];
    private static readonly ImmutableSortedDictionary<string, string> s_noLabels = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>In half of the applications nearly all pods are plainly in the mesh. Otherwise few Services would have only such.</summary>
    private readonly int _oddPercent = random.Next(2) == 0 ? 3 : 20;

    private int _serial;
    private int _starts;

    public bool Chance(int percent) => random.Next(100) < percent;

    public T Any<T>(params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    public Application NewApplication()
    {
        Application drawn = new([], [], [.. Identities().Select(NewAccount)]);
        for (int left = random.Next(4, 9); left > 0; left--)
            drawn = drawn with { Pods = drawn.Pods.Add(NewPod(drawn)) };
        for (int left = random.Next(2, 5); left > 0; left--)
            drawn = drawn with { Fronts = drawn.Fronts.Add(NewFront(drawn)) };
        return drawn;
    }

    /// <summary>Returns a pod of a new kind, or a replica, which may differ in its labels.</summary>
    public Pod NewPod(Application application)
    {
        Pod pod = application.Pods.Count > 0 && Chance(50) ? Any(application.Pods) : Template();
        return Started(application, pod with { Name = $"p{++_serial}", Labels = Chance(25) ? Labels() : pod.Labels });
    }

    /// <summary>Returns a new pod with the name and the template of the given one.</summary>
    public Pod Started(Application application, Pod pod) => pod with
    {
        Uid = $"00000000-0000-4000-8000-{++_starts:d12}",
        Node = Any([.. Application.Nodes.Keys]),
        Address = Chance(5) ? "" : FreeAddress(application),
        Ports = [.. pod.Ports.Select(port => port.HostPort > 0 ? port with { HostPort = HostPort(application, port) } : port)],
        IsReady = pod.Probe == Probe.None || Chance(80),
        IsTerminating = false,
    };

    /// <summary>The first free one is often one that a pod has just given up.</summary>
    public string FreeAddress(Application application) => Enumerable.Range(1, Addresses).Select(AddressOf)
        .First(address => application.Pods.All(pod => pod.Address != address));

    public ImmutableSortedDictionary<string, string> Labels() =>
        s_noLabels.Add("app", Any("a", "a", "b")).Add("role", Any("primary", "replica"));

    public ImmutableSortedDictionary<string, string> Selector(Application application, string space)
    {
        List<Pod> near = [.. application.Pods.Where(pod => pod.Namespace == space)];
        ImmutableSortedDictionary<string, string> labels = near.Count > 0 && Chance(95) ? Any(near).Labels : Labels();
        return labels.Remove(Any("role", "role", "role", "app", "neither"));
    }

    public Pod WithSidecar(Pod pod, Sidecar sidecar) => pod with
    {
        Sidecar = sidecar,
        AskedPort = sidecar != Sidecar.None && Chance(15) ? Any(PodPorts) : 0,
        ExcludedInbound = sidecar == Sidecar.Transparent && Chance(_oddPercent) ? [Any(PodPorts)] : [],
        ExcludedOutbound = sidecar == Sidecar.Transparent && Chance(4) ? [Any(s_frontPorts)] : [],
    };

    public Front NewFront(Application application) => NewFront(application, Any(application.Pods).Namespace, $"s{++_serial}");

    public Front NewFront(Application application, string space, string name)
    {
        int number = Enumerable.Range(1, Addresses).First(each => application.Fronts.All(front => front.ClusterIp != $"10.96.200.{each}"));
        string type = Any("ClusterIP", "ClusterIP", "ClusterIP", "NodePort", "LoadBalancer");
        bool isHeadless = type == "ClusterIP" && Chance(20);
        var front = new Front(space, name, type) { Selector = Selector(application, space) };
        PodPort[] offered = [.. application.Pods.Where(front.Selects).SelectMany(static pod => pod.Ports)];
        front = front with
        {
            ClusterIp = isHeadless ? "" : $"10.96.200.{number}",
            Ports = FrontPorts(offered, firstNodePort: type == "ClusterIP" ? 0 : 30040 + (3 * number)),
            ExternalIp = !isHeadless && Chance(12) ? $"198.51.100.{number}" : "",
            BalancerIp = type == "LoadBalancer" && Chance(80) ? $"203.0.113.{number}" : "",
        };
        return WithOptions(Chance(12) ? WithOwnSlice(front) : front);
    }

    public Front WithOptions(Front front) => front with
    {
        HasAffinity = front.ClusterIp.Length > 0 && Chance(12),
        IsInternallyLocal = Chance(12),
        IsExternallyLocal = front.Type != "ClusterIP" && Chance(30),
        PrefersSameNode = front.OwnSlice is null && Chance(10),
        PublishesUnready = Chance(12),
    };

    /// <summary>Its addresses may be those of pods in any namespace, or of none.</summary>
    public Front WithOwnSlice(Front front)
    {
        IEnumerable<SliceEndpoint> endpoints = Some([.. Enumerable.Range(1, 7)], 3).Select(number =>
        {
            bool isReady = Chance(85);
            return new SliceEndpoint(AddressOf(number), Node: "", isReady, isReady, IsTerminating: false, Pod: null);
        });
        FrontPort[] ports = [.. front.Ports.Select(port => port with { Number = Any(PodPorts) })];
        return front with { Selector = s_noLabels, OwnSlice = new($"{front.Name}-own", ports, [.. endpoints]) };
    }

    public Account NewAccount(string identity)
    {
        bool isHttp = Chance(40);
        Grant Drawn() => isHttp && Chance(35) ? Grant.ByPath : Any(Grant.Allow, Grant.Allow, Grant.Allow, Grant.Deny);
        IEnumerable<string> sources = Identities().Where(_ => Chance(70)).Concat(Chance(20) ? ["*"] : []);
        return new(identity, isHttp, IsPermissive: Chance(20), sources.ToImmutableSortedDictionary(static name => name, _ => Drawn()));
    }

    private static string AddressOf(int number) => $"10.244.0.{number}";

    private static IEnumerable<string> Identities() =>
        from space in Application.Namespaces
        from account in Application.AccountNames
        select $"{account}--{space}";

    private static int HostPort(Application application, PodPort port) => Enumerable.Range(port.Number + 10_000, Addresses)
        .First(number => application.Pods.SelectMany(static pod => pod.Ports).All(other => other.HostPort != number));

    /// <summary>Returns at least one of the choices, in any order.</summary>
    private T[] Some<T>(T[] choices, int most)
    {
        T[] shuffled = [.. choices];
        random.Shuffle(shuffled);
        return shuffled[..random.Next(1, most + 1)];
    }

    private Pod Template()
    {
        string space = Application.Namespaces[Chance(80) ? 0 : 1];
        var pod = new Pod(space, "", Any(Application.AccountNames))
        {
            Labels = Labels(),
            Ports = Chance(12) ? [] : Ports(),
            Probe = Any(Enum.GetValues<Probe>()),
        };
        return WithSidecar(pod, Chance(2 * _oddPercent) ? Any(Sidecar.None, Sidecar.Direct) : Sidecar.Transparent);
    }

    private PodPort[] Ports()
    {
        // With a shift, one name stands for different numbers in different pods.
        int shift = Chance(20) ? 1 : 0;
        int[] places = Chance(50) ? [0, 1, 2] : Some([0, 1, 2], 3);
        return [.. places.Select(at => Port(PodPorts[at], Chance(12) ? "" : s_portNames[(at + shift) % s_portNames.Length]))];
    }

    private PodPort Port(int number, string name)
    {
        var port = new PodPort(number, name, Chance(75) ? Binding.All : Any(Binding.Pod, Binding.Loopback)) { IsUdp = Chance(6) };
        // Started replaces the host port by a free one.
        return Chance(12) ? port with { IsOfInitContainer = true } : port with { HostPort = name.Length > 0 && Chance(7) ? 1 : 0 };
    }

    /// <summary>Most lead to one of the offered ports. A port for UDP may have the number of one for TCP.</summary>
    private FrontPort[] FrontPorts(PodPort[] offered, int firstNodePort)
    {
        string Target()
        {
            PodPort port = offered.Length > 0 && Chance(85) ? Any(offered) : new(Any(PodPorts), Any(s_portNames), Binding.All);
            return port.Name.Length > 0 && Chance(50) ? port.Name : $"{port.Number}";
        }

        int NodePort(int at) => firstNodePort > 0 ? firstNodePort + at : 0;
        bool hasUdp = Chance(15);
        int[] numbers = Some(s_frontPorts, hasUdp ? 2 : 3);
        FrontPort[] ports = [.. numbers.Select((number, at) => new FrontPort($"tcp{at}", number, Target(), IsUdp: false, NodePort(at)))];
        if (hasUdp)
            return [new("udp", Any(s_frontPorts), Target(), IsUdp: true, NodePort(2)), .. ports];
        return ports is [var only] && Chance(50) ? [only with { Name = "" }] : ports;
    }
}
