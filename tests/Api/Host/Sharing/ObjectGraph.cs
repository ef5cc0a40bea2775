using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Praetor.Tests.Host.Sharing;

/// <summary>Lists objects and their contents by reflection.</summary>
internal static class ObjectGraph
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> s_fields = new();

    /// <summary>All that the roots lead to, each with the last field of ours on the way. A type stands for its statics.</summary>
    public static Dictionary<object, string> From(IEnumerable<object> roots, Func<object, bool> isLeftOut)
    {
        var found = new Dictionary<object, string>(ReferenceEqualityComparer.Instance);
        foreach (object root in roots)
            found[root] = (root as Type ?? root.GetType()).Name;
        var open = new Queue<object>(found.Keys);
        while (open.TryDequeue(out object? next))
        {
            foreach ((FieldInfo? field, object? value) in SlotsOf(next))
            {
                if (value is null or ValueType or string || LeadsToWholeProcess(value) || isLeftOut(value) || found.ContainsKey(value))
                    continue;
                bool isOurs = field?.DeclaringType?.Namespace?.StartsWith("Praetor", StringComparison.Ordinal) == true;
                found[value] = isOurs ? $"{field!.DeclaringType!.Name}.{field.Name}" : found[next];
                open.Enqueue(value);
            }
        }

        return found;
    }

    /// <summary>Returns a hash of the numbers and references in an object.</summary>
    public static int HashOf(object target)
    {
        HashCode hash = default;
        if (target is Array array && array.GetType().GetElementType()!.IsPrimitive)
            hash.AddBytes(MemoryMarshal.CreateSpan(ref MemoryMarshal.GetArrayDataReference(array), Buffer.ByteLength(array)));
        // A view's last use changes with the clock, not with each read. On a busy machine, every read meets a new millisecond.
        foreach ((_, object? value) in SlotsOf(target).Where(static slot => slot.Field?.Name != "<LastUseMs>k__BackingField"))
            hash.Add(value is ValueType ? value.GetHashCode() : RuntimeHelpers.GetHashCode(value));
        return hash.ToHashCode();
    }

    private static bool LeadsToWholeProcess(object value) =>
        value is MemberInfo or Assembly or Thread or ExecutionContext or SynchronizationContext or ITimer;

    /// <summary>The numbers and references of a value, also those in its structs.</summary>
    private static IEnumerable<(FieldInfo? Field, object? Value)> SlotsOf(object target) =>
        DirectSlotsOf(target).SelectMany(static slot => slot.Value switch
        {
            Pointer => [],
            ValueType inner when !inner.GetType().IsPrimitive => SlotsOf(inner),
            _ => [slot],
        });

    private static IEnumerable<(FieldInfo? Field, object? Value)> DirectSlotsOf(object target) => target switch
    {
        Type type => type.GetFields(Declared | BindingFlags.Static)
            .Where(static each => !each.IsLiteral && !each.IsDefined(typeof(ThreadStaticAttribute)))
            .Select(static each => ((FieldInfo?)each, each.GetValue(null))),
        Array array when array.GetType().GetElementType() is { IsPrimitive: true } or { IsPointer: true } => [],
        Array array => array.Cast<object?>().Select(static item => ((FieldInfo?)null, item)),
        _ => FieldsOf(target.GetType()).Select(each => ((FieldInfo?)each, each.GetValue(target))),
    };

    private static FieldInfo[] FieldsOf(Type? type) => type is null
        ? []
        : s_fields.GetOrAdd(type, static type => [.. type.GetFields(Declared | BindingFlags.Instance), .. FieldsOf(type.BaseType)]);
}
