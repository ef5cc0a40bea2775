using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Tests.State;

namespace Praetor.Tests.ReadModel;

/// <summary>A token's rules for the product, and their meaning for the model. A grant is for one spelling, a deny for all.</summary>
internal sealed record ModelToken(string Name, string Rules, Predicate<string> SeesNode, Predicate<string> SeesService)
{
    private const string Read = " { policy = \"read\" }\n";
    private const string Deny = " { policy = \"deny\" }\n";
    private const string Nodes = "node_prefix \"\"" + Read;
    private const string Services = "service_prefix \"\"" + Read;

    public static ModelToken Wide { get; } = new("wide", Nodes + Services, _ => true, _ => true);

    public static ModelToken[] Narrow { get; } =
    [
        new("one-service", $"{Nodes}service \"web\"{Read}", _ => true, service => service == "web"),
        new("other-services", $"{Nodes}{Services}service \"web\"{Deny}", _ => true, service => service is not ("web" or "WEB")),
        new("some-nodes", $"{Services}node_prefix \"n1\"{Read}", node => node is ['n', '1', ..], _ => true),
        new("other-nodes", $"{Nodes}{Services}node \"n0\"{Deny}", node => node is not ("n0" or "N0"), _ => true),
        new("lower-case", $"node_prefix \"n\"{Read}service_prefix \"w\"{Read}", node => node is ['n', ..], service => service is ['w', ..]),
    ];

    public bool Sees(ServiceInstance instance) => SeesNode(instance.Service.Node) && SeesService(instance.Service.Name);

    public bool Sees(CheckRecord check) => SeesNode(check.Node) && (check.ServiceId.Length == 0 || SeesService(check.ServiceName));

    public void StoreIn(StateHarness state)
    {
        state.Apply(new SetPolicy(new AclPolicyRecord { Id = Name, Name = Name, Rules = Rules }, AclWrite.Put).Encode());
        state.Apply(new SetToken(new AclToken { AccessorId = Name, SecretId = Name, PolicyIds = [Name] }, AclWrite.Put).Encode());
    }
}
