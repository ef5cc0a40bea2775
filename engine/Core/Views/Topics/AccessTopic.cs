using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Core.Views.Topics;

/// <summary>The <see cref="ProxyAccess"/> of an <see cref="AccessSubject"/>. It lacks the services that the caller may not know.</summary>
internal sealed class AccessTopic : ComputedTopic
{
    public static readonly AccessTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        AccessSubject.Parse(name) is null ? null : rights.Caller.Authorizer;

    public override IComputed Compute(StateRoot visible, string name, PlanRequest settings, out PlanAnswer[] answers) =>
        ProxyAccess.Of(visible, AccessSubject.Parse(name)!, settings, out answers);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        writer.Bytes(CompactJson.BytesOf(((ProxyAccess)row).Write));
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) =>
        ReadJson(ref reader, ProxyAccess.Read) ?? throw new InvalidDataException("a view lacks its intentions");
}
