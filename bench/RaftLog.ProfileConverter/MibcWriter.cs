using System.IO.Compression;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace RaftLog.ProfileConverter;

/// <summary>
/// Writes a .mibc file, the native compiler's profile format. The file is a zipped assembly whose IL never runs: the
/// compiler reads the operands of its instructions as a list of methods and their probes.
/// </summary>
internal sealed class MibcWriter(MemberResolver members)
{
    /// <summary>The bit mask that announces all four fields of a probe: offset, kind, count and one more.</summary>
    private const int AllFields = 0xF;

    /// <summary>The number of receiver types kept for a call. The compiler only needs their proportions.</summary>
    private const int ReceiversMax = 16;

    /// <summary>The handle of a receiver type that has no name.</summary>
    private const int UnknownType = 1;

    private readonly MetadataBuilder _metadata = new();
    private readonly InstructionEncoder _il = new(new BlobBuilder());

    private MetadataReferences References => field ??= new(_metadata);

    /// <summary>Returns false if the method cannot be identified.</summary>
    internal bool TryAdd(MethodKey key, MethodProfile profile)
    {
        if (members.FindMethod(key) is not { } method)
            return false;
        LoadToken(_il, References.Of(method));
        _il.LoadString(_metadata.GetOrAddUserString("InstrumentationDataStart"));
        var divisor = 1 + (profile.CountMax / int.MaxValue);
        foreach (var ((source, target), count) in profile.Edges)
            Load(AllFields, source, (int)ProbeKind.EdgeCount, 1, target, (int)(count / divisor));
        foreach (var ((offset, flags), types) in profile.Receivers)
            LoadReceivers(offset, flags, [.. types.Order(StringComparer.Ordinal)]);
        _il.LoadString(_metadata.GetOrAddUserString("InstrumentationDataEnd"));
        _il.OpCode(ILOpCode.Pop);
        return true;
    }

    internal void Save(string path)
    {
        var name = _metadata.GetOrAddString("Profile");
        var bodies = new MethodBodyStreamEncoder(new BlobBuilder());
        var methods = AddMethod(bodies, "Methods", _il);

        // The compiler starts at this method, which lists groups of methods by the assemblies that they need.
        var groups = new InstructionEncoder(new BlobBuilder());
        groups.LoadString(_metadata.GetOrAddUserString("System.Private.CoreLib;"));
        LoadToken(groups, methods);
        groups.OpCode(ILOpCode.Pop);
        AddMethod(bodies, "AssemblyDictionary", groups);

        var noFields = MetadataTokens.FieldDefinitionHandle(1);
        _metadata.AddTypeDefinition(default, default, _metadata.GetOrAddString("<Module>"), default, noFields, methods);
        _metadata.AddModule(generation: 0, name, _metadata.GetOrAddGuid(Guid.Empty), default, default);
        _metadata.AddAssembly(name, new Version(1, 0, 0, 0), default, default, default, AssemblyHashAlgorithm.None);
        var image = new BlobBuilder();
        new ManagedPEBuilder(PEHeaderBuilder.CreateLibraryHeader(), new(_metadata), bodies.Builder).Serialize(image);

        using var zip = new ZipArchive(File.Create(path), ZipArchiveMode.Create);
        using var entry = zip.CreateEntry($"{Path.GetFileName(path)}.dll", CompressionLevel.SmallestSize).Open();
        image.WriteContentTo(entry);
    }

    private static void LoadToken(InstructionEncoder il, EntityHandle member)
    {
        il.OpCode(ILOpCode.Ldtoken);
        il.Token(member);
    }

    private MethodDefinitionHandle AddMethod(MethodBodyStreamEncoder bodies, string name, InstructionEncoder il)
    {
        var signature = new BlobEncoder(new BlobBuilder()).MethodSignature();
        signature.Parameters(parameterCount: 0, static result => result.Void(), static _ => { });
        return _metadata.AddMethodDefinition(
            MethodAttributes.Public | MethodAttributes.Static,
            MethodImplAttributes.IL,
            _metadata.GetOrAddString(name),
            _metadata.GetOrAddBlob(signature.Builder),
            bodies.AddMethodBody(il),
            MetadataTokens.ParameterHandle(1)
        );
    }

    private void LoadReceivers(int offset, int flags, List<string> types)
    {
        var count = Math.Min(types.Count, ReceiversMax);
        Load(AllFields, offset, (int)ProbeKind.ReceiverCount, 1, flags, count);
        Load(AllFields, offset, (int)ProbeKind.ReceiverTypes, count, flags);
        for (var i = 0; i < count; i++)
        {
            if (members.FindType(types[i * types.Count / count]) is { } type)
                LoadToken(_il, References.Of(type));
            else
                Load(UnknownType);
        }
    }

    private void Load(params ReadOnlySpan<int> values)
    {
        foreach (var value in values)
            _il.LoadConstantI4(value);
    }
}
