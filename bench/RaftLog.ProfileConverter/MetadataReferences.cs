using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace RaftLog.ProfileConverter;

/// <summary>Adds references to loaded types and methods to a module's metadata (ECMA-335, II.22 and II.23.2).</summary>
/// <remarks><c>PersistedAssemblyBuilder</c> cannot refer to the members of shared generic instantiations.</remarks>
internal sealed class MetadataReferences(MetadataBuilder metadata)
{
    private readonly Dictionary<string, EntityHandle> _assemblies = [];
    private readonly Dictionary<Type, EntityHandle> _types = [];

    internal EntityHandle Of(Type type)
    {
        if (_types.TryGetValue(type, out var known))
            return known;
        if (type.IsConstructedGenericType || type.HasElementType)
        {
            var signature = new BlobBuilder();
            Write(signature, type);
            return _types[type] = metadata.AddTypeSpecification(metadata.GetOrAddBlob(signature));
        }

        // __Canon stands for any reference type in shared generic code. The compiler has its own assembly for it.
        var assembly = type.FullName == "System.__Canon" ? "System.Private.Canon" : type.Assembly.GetName().Name;
        return _types[type] = metadata.AddTypeReference(
            type.DeclaringType is { } outer ? Of(outer) : AssemblyOf(assembly ?? ""),
            metadata.GetOrAddString(type.IsNested ? "" : type.Namespace ?? ""),
            metadata.GetOrAddString(type.Name)
        );
    }

    internal EntityHandle Of(MethodBase method)
    {
        // The signature is that of the generic definition. Neither value is null for a member of a type.
        var (type, definition) = (method.DeclaringType!, method.Module.ResolveMethod(method.MetadataToken)!);
        var signature = new BlobBuilder();
        signature.WriteByte((byte)(method.IsStatic ? SignatureAttributes.None : SignatureAttributes.Instance));
        signature.WriteCompressedInteger(definition.GetParameters().Length);
        if (definition is MethodInfo { ReturnParameter: var result })
            Write(signature, result);
        else
            Write(signature, typeof(void));
        foreach (var parameter in definition.GetParameters())
            Write(signature, parameter);
        return metadata.AddMemberReference(
            Of(type),
            metadata.GetOrAddString(method.Name),
            metadata.GetOrAddBlob(signature)
        );
    }

    private static SignatureTypeCode CodeOf(Type type) =>
        type switch
        {
            { IsByRef: true } => SignatureTypeCode.ByReference,
            { IsPointer: true } => SignatureTypeCode.Pointer,
            { IsSZArray: true } => SignatureTypeCode.SZArray,
            { IsGenericParameter: true } => SignatureTypeCode.GenericTypeParameter,
            { IsGenericType: true } => SignatureTypeCode.GenericTypeInstance,
            _ when type.IsPrimitive || type == typeof(void) || type == typeof(string) || type == typeof(object) =>
                Enum.Parse<SignatureTypeCode>(type.Name),
            _ => SignatureTypeCode.TypeHandle,
        };

    private EntityHandle AssemblyOf(string name) =>
        _assemblies.TryGetValue(name, out var known)
            ? known
            : _assemblies[name] = metadata.AddAssemblyReference(
                metadata.GetOrAddString(name),
                new Version(0, 0, 0, 0),
                culture: default,
                publicKeyOrToken: default,
                flags: default,
                hashValue: default
            );

    private void Write(BlobBuilder signature, ParameterInfo parameter)
    {
        foreach (var modifier in parameter.GetRequiredCustomModifiers())
            new CustomModifiersEncoder(signature).AddModifier(Of(modifier), isOptional: false);
        Write(signature, parameter.ParameterType);
    }

    private void Write(BlobBuilder signature, Type type)
    {
        var (code, encoder) = (CodeOf(type), new SignatureTypeEncoder(signature));
        switch (code)
        {
            case SignatureTypeCode.GenericTypeParameter:
                encoder.GenericTypeParameter(type.GenericParameterPosition);
                break;
            case SignatureTypeCode.GenericTypeInstance:
                var arguments = type.GetGenericArguments();
                encoder.GenericInstantiation(Of(type.GetGenericTypeDefinition()), arguments.Length, type.IsValueType);
                foreach (var argument in arguments)
                    Write(signature, argument);
                break;
            case SignatureTypeCode.TypeHandle:
                encoder.Type(Of(type), type.IsValueType);
                break;
            default:
                signature.WriteByte((byte)code);
                if (type.GetElementType() is { } element)
                    Write(signature, element);
                break;
        }
    }
}
