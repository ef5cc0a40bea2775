using System.Text;
using System.Text.Json;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.State;

namespace Praetor.Tests.Http.Mesh;

/// <summary>A leader on a clock that the test moves. The sidecar web-1 is allowed to call db-2, whose port is open.</summary>
internal sealed class ReportedMesh
{
    public const string Web = "web-1";
    public const string Db = "db-2";
    public const string Calls = "'Upstreams':[{'Name':'db.default.dc1','Service':'db','Protocol':'tcp','CallsPerSecond':2}]";

    private static readonly IntentionDecision s_otherwise = IntentionDecision.Default("", aclAllows: true);
    private static readonly PlanRequest s_settings = new("", "", "dc1", AllowsByDefault: true);

    private readonly LiveProxyEndpoints _live = new(s_otherwise);

    public ReportedMesh()
    {
        State.RegisterSidecar("web", 1, proxy: new() { Upstreams = [new ServiceUpstream { DestinationName = "db", LocalBindPort = 9 }] });
        State.RegisterSidecar("db", 2);
        CheckPort(Db, CheckStatus.Passing);
        Intend("allow");
        Report(Web, "");
    }

    public MeshState State { get; } = new();

    public Moment Now { get; private set; } = new(DateTimeOffset.UnixEpoch.AddHours(1), TimeSpan.Zero);

    public long Term { get; set; } = 1;

    public ServiceAccess Access => ProxyAccess.Of(State.Root, new AccessSubject("db", IsGateway: false), s_settings).Services[0];

    /// <summary>The member of a report that confirms the present intentions of db.</summary>
    public string Present => $"'Intentions':['{Access.Hash}']";

    /// <summary>The members of a report about a proxy that is refused since 00:30.</summary>
    public static string Refusal(string protection) => $"'TokenRefused':{{'Since':'1970-01-01T00:30:00Z','Protection':'{protection}'}},"
        + "'Problems':['plan: ACL not found'],'ProblemKinds':[{'Kind':'Plan','Token':true,'Length':4}]";

    public void Pass(int seconds) => Now += TimeSpan.FromSeconds(seconds);

    public void Intend(string action) =>
        State.Write($$"""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Action":"{{action}}"}]}""");

    public void CheckPort(string id, string status)
    {
        CheckRecord check = StateHarness.Check("port", status, id) with { Type = "tcp", Output = "dialed" };
        State.Apply((StateHarness.Node($"node-{id}") with { SkipNodeUpdate = true, Checks = [check] }).Encode());
    }

    public void Deregister(string id) => State.Apply(new DeregisterRequest($"node-{id}", id, "").Encode());

    public Caller NewToken(string accessor, TimeSpan? life = null)
    {
        var token = new AclToken { AccessorId = accessor, SecretId = accessor, CreateTime = Now.Wall, ExpirationTime = Now.Wall + life };
        State.Apply(new SetToken(token, AclWrite.Put).Encode());
        return new Caller(accessor, Authorizer.Everything);
    }

    public void DeleteToken(string accessor) => State.Apply(new DeleteTokens([accessor]).Encode());

    /// <summary>Sends the members of a report, with single quotes. With <c>Connected</c> it is about an Envoy.</summary>
    public DatacenterFailure? Report(string id, string members, Caller? sender = null, params string[] serverIds)
    {
        sender ??= Caller.Unrestricted;
        byte[] json = Encoding.UTF8.GetBytes($"{{{members.Replace('\'', '"')}}}");
        var report = new ProxyReport($"node-{id}", id, "", sender.AccessorId, json, Now)
        {
            IsOfEnvoy = members.Contains("'Connected'", StringComparison.Ordinal),
            Term = Term,
        };
        return _live.Take(State.Root, sender, report, serverIds);
    }

    public VisibleReports Reports(Authorizer? rights = null) => _live.VisibleTo(State.Root, Term, rights ?? Authorizer.Everything, Now);

    /// <summary>Returns the verdict with its doubts, such as <c>unknown outdated</c>, and the obstacles in lines.</summary>
    public (string Verdict, string Obstacles) Explain()
    {
        var call = new CallQuestion("web", "db", "/", "GET", "dc1", s_otherwise);
        var example = new ExampleRequest(call, [], State.Root, s_settings, regexes: null);
        var verdict = new CallVerdict(CallExplainer.Explain(State.Root, call), example, Reports());
        using var json = JsonDocument.Parse(CompactJson.ObjectOf(writer => verdict.WriteMembers(writer, hasHidden: false)));
        JsonElement answer = json.RootElement;
        string doubts = string.Concat(answer.GetProperty("Doubts").EnumerateArray().Select(static each => $" {each}"));
        return ($"{answer.GetProperty("Verdict")}{doubts}", string.Join('\n', answer.GetProperty("Obstacles").EnumerateArray()));
    }

    /// <summary>Returns what health shows: a line with harm and text for each trouble.</summary>
    public string Troubles(Authorizer? rights = null)
    {
        using var json = JsonDocument.Parse(CompactJson.Of(new MeshTroubles(Reports(rights), "dc1", s_otherwise).Write));
        return string.Join('\n', json.RootElement.GetProperty("Troubles").EnumerateArray()
            .Select(static each => $"{each.GetProperty("Harm")}: {each.GetProperty("Text")}"));
    }

    public List<Symptom> Symptoms(Authorizer? rights = null) => [.. new ProxySymptoms(Reports(), rights ?? Authorizer.Everything).All()];
}
