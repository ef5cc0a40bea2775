using System.Collections;
using System.Reflection;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Http;
using Praetor.Api.Http.Acl;
using Praetor.Api.Http.Connect;
using Praetor.Api.Http.Operator;
using Praetor.Api.Http.PreparedQueries;
using Praetor.Api.Http.Session;
using Praetor.Api.Move;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Core.Import;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Move;
using Praetor.Core.State.Peering;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Sessions;
using Praetor.Core.Views;
using Praetor.Runtime.Backups;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Enrollment;
using Praetor.Runtime.Events;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Peering;
using Praetor.Transport.Framing;

namespace Praetor.Tests.Shapes;

// The records outside the catalog, and messages between agents.
public partial class PinnedMappingTests
{
    private const string Grants = """
        "Policies":[{"ID":"i","Name":"p"}],"ServiceIdentities":[{"ServiceName":"s","Datacenters":["a"]}],
        "NodeIdentities":[{"NodeName":"n","Datacenter":"a"}],
        "TemplatedPolicies":[{"TemplateID":"i","TemplateName":"builtin/service","TemplateVariables":{"Name":"s"},"Datacenters":["a"]}],
        "Description":"d","Hash":"h","CreateIndex":1,"ModifyIndex":2
        """;

    private const string TokenDocument = $$"""
        {"AccessorID":"a","SecretID":"s","Name":"n","Roles":[{"ID":"i","Name":"r"}],"Local":false,"AuthMethod":"m","ExpirationTTL":"1h",
        "ExpirationTime":"2030-01-02T03:04:05Z","CreateTime":"2020-01-02T03:04:05Z",{{Grants}}}
        """;

    private const string RoleDocument = $$"""{"ID":"i","Name":"n",{{Grants}}}""";

    private delegate object DecodeMessage(ReadOnlySpan<byte> bytes);

    private static Func<int, string> Policy => Answer<AclPolicyRecord>(AclJson.Policy);

    private static Func<int, string> Rule => Answer<BindingRule>(AclJson.Rule);

    private static Func<int, string> Autopilot => Answer<AutopilotConfig>(AutopilotJson.Write);

    private static Func<int, string> Session => Answer<SessionRecord>(static (json, it) =>
        SessionJson.Write(json, it with { Id = it.Id.PadLeft(SessionRecord.MaxIdChars), Ttl = it.Ttl.Length > 0 ? "10s" : "" }));

    private static Func<int, string> Query => Answer<PreparedQuery>(static (json, it) =>
        QueryJson.Write(json, it with { TemplateType = it.IsTemplate ? "name_prefix_match" : "" }));

    private static Func<int, string> Method =>
        Answer<AuthMethod>(static (json, it) => AclJson.Method(json, it with { Type = "jwt" }, isListed: false));

    private static Dictionary<string, Func<IEnumerable<string>>> OtherRecords() => new()
    {
        ["stored.session"] = () => Stored(static (to, it) => it.Write(to), SessionRecord.Read),
        ["stored.query"] = () => Stored(static (to, it) => it.Write(to), PreparedQuery.Read),
        ["stored.token"] = () => Stored(static (to, it) => it.Write(to), AclToken.Read),
        ["stored.role"] = () => Stored(static (to, it) => it.Write(to), AclRole.Read),
        ["stored.policy"] = () => Stored(static (to, it) => it.Write(to), AclPolicyRecord.Read),
        ["stored.method"] = () => Stored(static (to, it) => it.Write(to), AuthMethod.Read),
        ["stored.rule"] = () => Stored(static (to, it) => it.Write(to), BindingRule.Read),
        ["stored.peering"] = () => Stored(static (to, it) => it.Write(to), PeeringRecord.Read),
        ["stored.autopilot"] = () => Stored(static (to, it) => it.Write(to), AutopilotConfig.Read),
        ["stored.root"] = () => Stored(static (to, it) => it.Write(to), AuthorityRoot.Read),
        ["stored.move"] = () => Stored(static (to, it) => it.Write(to), MoveState.Read),
        ["message.facts"] = () => Stored(static (to, it) => it.Write(to), AgentFacts.Read),
        ["message.stream"] = () => Stored(static (to, it) => it.Write(to), StreamStatus.Read),
        ["message.backups"] = () => Message<BackupReport>(static it => it.Encode(), BackupReport.Decode),
        ["message.enrollment"] = () => Message<EnrollmentRequest>(static it => it.Encode(), EnrollmentRequest.Decode),
        ["message.enrolled"] = () => Message<EnrollmentAnswer>(static it => it.Encode(), EnrollmentAnswer.Decode),
        ["message.primary-root"] = () => Message<PrimaryRoot>(static it => it.Encode(), PrimaryRoot.Decode),
        ["message.move"] = () => Message<MoveRequest>(static it => it.Encode(), MoveRequest.Decode),
        ["message.host-report"] = () => Message<HostReport>(static it => it.Encode(), HostReport.Decode),
        ["message.host-order"] = () => Message<HostOrder>(static it => it.Encode(), HostOrder.Decode),
        ["message.hello"] = () => Message<Hello>(static it => it.Encode(), Hello.Decode),
        ["message.welcome"] = () => Message<Welcome>(static it => it.Encode(), Welcome.Decode),
        ["message.views"] = () => Message<ViewCall>(static it => it.Encode(), ViewCall.Decode),
        ["message.server-report"] = () => Message<ServerReport>(static it => it.Encode(), ServerReport.Decode),
        ["message.replica"] = () => Message<ReplicaRequest>(static it => it.Encode(), ReplicaRequest.Decode),
        ["message.event"] = () => Message<UserEvent>(static it => it.Encode(), static bytes => UserEvent.TryDecode(bytes, 7)!),
        ["message.dns-settings"] = () => Message<DnsOptions>(
            static it => DnsQueryCodec.EncodeSettings("a", "b", it), static bytes => DnsQueryCodec.DecodeSettings(bytes).Options),
        ["message.dns-notes"] = () => Message<AnswerNotes>(
            static it => DnsQueryCodec.EncodeAnswer(0, [], [], it), static bytes => DnsQueryCodec.DecodeAnswer(bytes, 0).Notes!),
        ["answer.root"] = () => Each(Answer<AuthorityRoot>(static (json, it) =>
            AuthorityJson.Write(json, new CertificateAuthority { Roots = [it] }, it))),
        ["answer.session"] = () => Each(Session),
        ["answer.query"] = () => Each(Query).Concat(Each(Answer<PreparedQuery>(static (json, it) =>
            QueryJson.Write(json, it, new Visibility(new Authorizer([], allowsByDefault: false)))))),
        ["answer.token"] = () => Each(Answer<AclToken>(static (json, it) => AclJson.Token(json, it, Linked(it), hasSecret: it.IsLocal))),
        ["answer.role"] = () => Each(Answer<AclRole>(static (json, it) => AclJson.Role(json, it, Linked(it)))),
        ["answer.policy"] = () => Each(Policy).Concat(Each(Answer<AclPolicyRecord>(AclJson.ListedPolicy))),
        ["answer.method"] = () =>
            Each(Method).Concat(Each(Answer<AuthMethod>(static (json, it) => AclJson.Method(json, it, isListed: true)))),
        ["answer.rule"] = () => Each(Rule),
        ["answer.autopilot"] = () => Each(Autopilot),
        ["body.session"] = () => Whole(Session, static body => SessionBody.Read(Bytes(body), "id", "node"),
            "", """{"Checks":["serfHealth"]}""", """{"Checks":["a"],"NodeChecks":[]}""", """{"LockDelay":999}"""),
        ["body.query"] = () => Whole(Query, static body => QueryBody.Read(Bytes(body))),
        ["body.autopilot"] = () => Whole(Autopilot, static body => AutopilotConfiguration.Read(Bytes(body))),
        ["body.policy"] = () => Whole(Policy, Body(static (ref json) =>
            PolicyEndpoints.Read(ref json) is var read ? new object[] { read.Policy, read.HasDatacenters } : [])),
        ["body.method"] = () => Whole(Method, Body(AuthMethodEndpoints.Read)),
        ["body.rule"] = () => Whole(Rule, Body(BindingRuleEndpoints.Read)),
        ["body.role"] = () => Whole(static _ => RoleDocument, Body(static (ref json) =>
            RoleEndpoints.Read(ref json) is var read ? Applied(read.Role, read.Grants) : []), """{"Roles":[]}"""),
        ["body.token"] = () => Whole(static _ => TokenDocument, Body(static (ref json) =>
            TokenBody.Read(ref json) is var read ? Applied(read.Token, read.Grants).Append(read.TtlNs) : [])),
        ["import.session"] = () => Imported(Session, static from => Kept(new SessionImport(new(new())), it => it.Add(from))),
        ["import.query"] = () => Imported(Query, static from => Kept(new SessionImport(new(new())), it => it.AddQuery(from))),
        ["import.rule"] = () => Imported(
            seed => Renamed(Rule(seed), "name", "Name"), static from => Kept(new AclImport(new(new())), it => it.AddRule(from))),
        ["import.policy"] = () => Imported(Policy, static from => Restored(it => it.AddPolicy(from)).Policies.All()),
        ["import.method"] = () => Imported(
            seed => DurationText().Replace(Method(seed), ":5000000000"),
            static from => Restored(it => it.AddMethod(from)).AuthMethods.All()),
    };

    private static IEnumerable<string> Stored<T>(Action<FieldWriter, T> write, FieldReader.ReadValue<T> read) where T : notnull =>
        Stored<T>((to, it, _) => write(to, it), (ref from, _) => read(ref from));

    private static IEnumerable<string> Message<T>(Func<T, byte[]> encode, DecodeMessage decode) where T : notnull =>
        Stored((to, it) => to.Raw(encode(it)), (ref from) => (T)decode(from.TakeRest()));

    /// <summary>Also reads bodies that are no object.</summary>
    private static IEnumerable<string> Whole(Func<int, string> write, Func<string, object> read, params string[] more) =>
        Read(write, read).Concat(more.Concat(["null", "{}", "[]", "7"]).Select(body => Result(body, read)));

    private static Func<string, object> Body<T>(ReadBody<T> read) where T : notnull => body =>
    {
        var json = new GoJsonReader(Bytes(body));
        return read(ref json);
    };

    private static object?[] Applied(AclGrants record, GrantsBody grants)
    {
        AclTables tables = Linked(new AclToken { PolicyIds = ["P"], RoleIds = ["R"] });
        grants.TryFindRoles(tables, out string[] roles, out string? noRole);
        grants.TryApply(record, tables, isLocal: false, out AclGrants? applied, out string? refusal);
        return [record, roles, noRole, applied, refusal];
    }

    /// <summary>Tables with the first policy and the first role of a record, so that its other links lead nowhere.</summary>
    private static AclTables Linked(AclGrants grants)
    {
        AclBatch batch = new ImportContext(new()).State.Acl;
        foreach (string id in grants.PolicyIds.Take(1))
            batch.Restore(new AclPolicyRecord { Id = id, Name = id.ToLowerInvariant() });
        foreach (string id in (grants as AclToken)?.RoleIds.Take(1) ?? [])
            batch.Restore(new AclRole { Id = id, Name = id.ToLowerInvariant() });
        return batch.Commit();
    }

    private static AclTables Restored(Action<AclImport> add)
    {
        var context = new ImportContext(new());
        add(new AclImport(context));
        return context.State.Acl.Commit();
    }

    /// <summary>The records that an importer keeps until it has seen those that they depend on.</summary>
    private static object[] Kept<T>(T importer, Action<T> add)
    {
        add(importer);
        return [.. typeof(T).GetFields(BindingFlags.NonPublic | BindingFlags.Instance)
            .Select(each => each.GetValue(importer)).OfType<IList>().SelectMany(static list => list.Cast<object>())];
    }
}
