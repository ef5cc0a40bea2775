using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Draws;

/// <summary>Upper bounds for the instances of a service. They let a draw without a pool end before it has decoded all.</summary>
/// <param name="MostWeight">No instance weighs more, whatever its checks say.</param>
/// <param name="Kinds">No instance has another kind of address.</param>
internal readonly record struct Outline(int MostWeight, AddressKinds Kinds)
{
    public bool MayHaveHost => (Kinds & (AddressKinds.InnerHost | AddressKinds.OuterHost)) != 0;

    public Outline With(InstanceAnswers instance) => new(Math.Max(MostWeight, instance.MostWeight), Kinds | instance.Kinds);

    /// <summary>False if no instance has a record of this type.</summary>
    public bool MayHave(RecordType type) => type is not (RecordType.A or RecordType.Aaaa)
        || (Kinds & (AddressKinds.ServiceHost | (type == RecordType.A ? AddressKinds.Ipv4 : AddressKinds.Ipv6))) != 0;
}
