using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace RaftLog.Server.Tests.Threading;

/// <summary>
/// The calls between the methods of some assemblies, read from their IL. A virtual call leads to every implementation
/// in these assemblies. Calls of delegates are not followed.
/// </summary>
internal sealed class CallGraph
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly
        | BindingFlags.Instance
        | BindingFlags.Static
        | BindingFlags.Public
        | BindingFlags.NonPublic;

    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes)
        .GetFields()
        .Select(static field => (OpCode)field.GetValue(null)!)
        .ToDictionary(static code => code.Value);

    private readonly Dictionary<MethodBase, List<(int Offset, MethodBase Callee)>> _calls = [];
    private readonly ILookup<MethodBase, MethodBase> _callers;

    internal CallGraph(IReadOnlyCollection<Assembly> assemblies)
    {
        var types = assemblies.SelectMany(static assembly => assembly.GetTypes()).ToList();
        foreach (var type in types)
        {
            foreach (var method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)))
                _calls[method] = [.. ReadCalls(method)];
        }

        _callers = _calls
            .SelectMany(static method => method.Value.Select(call => (Caller: method.Key, call.Callee)))
            .Concat(types.SelectMany(Implementations).Where(edge => assemblies.Contains(edge.Caller.Module.Assembly)))
            .ToLookup(static edge => edge.Callee, static edge => edge.Caller);
    }

    internal IEnumerable<MethodBase> Methods => _calls.Keys;

    /// <summary>The method's calls with their IL offsets, in order.</summary>
    internal IReadOnlyList<(int Offset, MethodBase Callee)> CallsOf(MethodBase method) => _calls[method];

    /// <summary>Maps each method that can reach a target to the next method on its way, and a target to null.</summary>
    internal Dictionary<MethodBase, MethodBase?> PathsTo(IEnumerable<MethodBase> targets, Func<MethodBase, bool> except)
    {
        var next = targets.ToDictionary(static target => target, static _ => (MethodBase?)null);
        var open = new Queue<MethodBase>(next.Keys);
        while (open.TryDequeue(out var callee))
        {
            foreach (var caller in _callers[callee].Where(caller => !except(caller) && next.TryAdd(caller, callee)))
                open.Enqueue(caller);
        }

        return next;
    }

    private static IEnumerable<(MethodBase Caller, MethodBase Callee)> Implementations(Type type)
    {
        foreach (var map in type.IsInterface ? [] : type.GetInterfaces().Select(type.GetInterfaceMap))
        {
            foreach (var (declared, implementation) in map.InterfaceMethods.Zip(map.TargetMethods))
                yield return (Definition(declared), Definition(implementation));
        }

        foreach (var method in type.GetMethods(Declared).Where(static method => method.IsVirtual))
            yield return (Definition(method.GetBaseDefinition()), method);
    }

    /// <summary>Maps all instantiations of a generic method or type to one method.</summary>
    private static MethodBase Definition(MethodBase method) => method.Module.ResolveMethod(method.MetadataToken)!;

    private static IEnumerable<(int Offset, MethodBase Callee)> ReadCalls(MethodBase method)
    {
        var il = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var typeArguments = method.DeclaringType!.GetGenericArguments();
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (var offset = 0; offset < il.Length; )
        {
            var code = Codes[il[offset] == 0xFE ? BinaryPrimitives.ReadInt16BigEndian(il.AsSpan(offset)) : il[offset]];
            var operand = offset + code.Size;
            if (code.OperandType == OperandType.InlineMethod && code.FlowControl == FlowControl.Call)
            {
                var token = BinaryPrimitives.ReadInt32LittleEndian(il.AsSpan(operand));
                yield return (offset, Definition(method.Module.ResolveMethod(token, typeArguments, methodArguments)!));
            }

            offset = operand + OperandBytes(code.OperandType, il.AsSpan(operand));
        }
    }

    private static int OperandBytes(OperandType type, ReadOnlySpan<byte> operand) =>
        type switch
        {
            OperandType.InlineNone => 0,
            OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
            OperandType.InlineVar => 2,
            OperandType.InlineI8 or OperandType.InlineR => 8,
            OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(operand)),
            _ => 4,
        };
}
