using System.Collections.Immutable;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace Praetor.Tests.Tidy;

/// <summary>A top-level type, without its generic parameters.</summary>
internal sealed record NamedType(string Namespace, string Name);

/// <summary>
/// Reads from an assembly which types each type uses, in its declarations and in its code. Nested types and lambdas count as their
/// top-level type. Constants and the members of enums leave no trace, because the compiler copies their values.
/// </summary>
internal sealed class CompiledUses(PEReader file) : ISignatureTypeProvider<bool, object?>
{
    private static readonly Dictionary<short, OpCode> s_codes = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    private readonly MetadataReader _metadata = file.GetMetadataReader();
    private readonly HashSet<EntityHandle> _used = [];

    public static HashSet<(NamedType User, NamedType Used)> Of(string assemblyPath)
    {
        using var file = new PEReader(File.OpenRead(assemblyPath));
        return new CompiledUses(file).Read();
    }

    private HashSet<(NamedType User, NamedType Used)> Read()
    {
        var uses = new HashSet<(NamedType, NamedType)>();
        foreach (TypeDefinitionHandle type in _metadata.TypeDefinitions)
        {
            _used.Clear();
            ReadType(_metadata.GetTypeDefinition(type));
            NamedType user = NameOf(type);
            foreach (EntityHandle used in _used.Where(handle => handle.Kind is HandleKind.TypeDefinition or HandleKind.TypeReference))
                uses.Add((user, NameOf(used)));
        }

        return uses;
    }

    private NamedType NameOf(EntityHandle handle)
    {
        NamedType Named(StringHandle space, StringHandle name) => new(_metadata.GetString(space), _metadata.GetString(name).Split('`')[0]);

        if (handle.Kind == HandleKind.TypeDefinition)
        {
            TypeDefinition own = _metadata.GetTypeDefinition((TypeDefinitionHandle)handle);
            return own.IsNested ? NameOf(own.GetDeclaringType()) : Named(own.Namespace, own.Name);
        }

        TypeReference other = _metadata.GetTypeReference((TypeReferenceHandle)handle);
        return other.ResolutionScope.Kind == HandleKind.TypeReference ? NameOf(other.ResolutionScope) : Named(other.Namespace, other.Name);
    }

    private void ReadType(TypeDefinition type)
    {
        Use(type.BaseType);
        foreach (InterfaceImplementationHandle implemented in type.GetInterfaceImplementations())
            Use(_metadata.GetInterfaceImplementation(implemented).Interface);
        foreach (FieldDefinitionHandle field in type.GetFields())
            _metadata.GetFieldDefinition(field).DecodeSignature(this, null);
        foreach (MethodDefinition method in type.GetMethods().Select(_metadata.GetMethodDefinition))
        {
            method.DecodeSignature(this, null);
            if (method.RelativeVirtualAddress != 0)
                ReadBody(file.GetMethodBody(method.RelativeVirtualAddress));
        }
    }

    private void ReadBody(MethodBodyBlock body)
    {
        if (!body.LocalSignature.IsNil)
            _metadata.GetStandaloneSignature(body.LocalSignature).DecodeLocalSignature(this, null);
        foreach (ExceptionRegion region in body.ExceptionRegions)
            Use(region.CatchType);
        foreach ((_, int token) in Instructions(body.GetILBytes()!))
            Use(MetadataTokens.EntityHandle(token));
    }

    /// <summary>The instructions of a method, each with the token of its field, method or type, or with 0.</summary>
    public static IEnumerable<(OpCode Code, int Token)> Instructions(byte[] body)
    {
        for (int at = 0; at < body.Length;)
        {
            byte first = body[at++];
            OpCode code = s_codes[first == 0xFE ? (short)((first << 8) | body[at++]) : first];
            OperandType operand = code.OperandType;
            bool hasToken =
                operand is OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineType or OperandType.InlineTok;
            yield return (code, hasToken ? BitConverter.ToInt32(body, at) : 0);
            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(body, at)),
                _ => 4,
            };
        }
    }

    /// <summary>Records a type, or the types that a member or a generic instance stands for.</summary>
    private bool Use(EntityHandle handle)
    {
        if (handle.IsNil || !_used.Add(handle))
            return true;
        switch (handle.Kind)
        {
            case HandleKind.TypeSpecification:
                return _metadata.GetTypeSpecification((TypeSpecificationHandle)handle).DecodeSignature(this, null);
            case HandleKind.FieldDefinition:
                return Use(_metadata.GetFieldDefinition((FieldDefinitionHandle)handle).GetDeclaringType());
            case HandleKind.MethodDefinition:
                return Use(_metadata.GetMethodDefinition((MethodDefinitionHandle)handle).GetDeclaringType());
            case HandleKind.MemberReference:
                return Use(_metadata.GetMemberReference((MemberReferenceHandle)handle).Parent);
            case HandleKind.MethodSpecification:
                MethodSpecification generic = _metadata.GetMethodSpecification((MethodSpecificationHandle)handle);
                generic.DecodeSignature(this, null);
                return Use(generic.Method);
            default:
                return true;
        }
    }

    // The decoder of signatures calls the methods below. Only the first three name a type; no caller reads their results.
    public bool GetTypeFromDefinition(MetadataReader reader, TypeDefinitionHandle handle, byte rawTypeKind) => Use(handle);

    public bool GetTypeFromReference(MetadataReader reader, TypeReferenceHandle handle, byte rawTypeKind) => Use(handle);

    public bool GetTypeFromSpecification(MetadataReader reader, object? genericContext, TypeSpecificationHandle handle, byte rawTypeKind) =>
        Use(handle);

    public bool GetArrayType(bool elementType, ArrayShape shape) => true;

    public bool GetByReferenceType(bool elementType) => true;

    public bool GetFunctionPointerType(MethodSignature<bool> signature) => true;

    public bool GetGenericInstantiation(bool genericType, ImmutableArray<bool> typeArguments) => true;

    public bool GetGenericMethodParameter(object? genericContext, int index) => true;

    public bool GetGenericTypeParameter(object? genericContext, int index) => true;

    public bool GetModifiedType(bool modifier, bool unmodifiedType, bool isRequired) => true;

    public bool GetPinnedType(bool elementType) => true;

    public bool GetPointerType(bool elementType) => true;

    public bool GetPrimitiveType(PrimitiveTypeCode typeCode) => true;

    public bool GetSZArrayType(bool elementType) => true;
}
