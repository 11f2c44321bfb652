using System.Reflection;
using System.Runtime.Loader;

namespace RaftLog.ProfileConverter;

/// <summary>Finds the types and methods that a JIT dump names, in a program and in the framework.</summary>
internal sealed class MemberResolver
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly
        | BindingFlags.Instance
        | BindingFlags.Static
        | BindingFlags.Public
        | BindingFlags.NonPublic;

    private readonly List<Assembly> _assemblies;

    /// <param name="folder">The folder of the program's JIT build.</param>
    internal MemberResolver(string folder)
    {
        var program = Directory.GetFiles(Path.GetFullPath(folder), "*.dll");
        var framework = (AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "").Split(Path.PathSeparator);
        _assemblies =
        [
            .. program.Select(AssemblyLoadContext.Default.LoadFromAssemblyPath),
            .. framework.Select(static path => Assembly.Load(Path.GetFileNameWithoutExtension(path))),
        ];
    }

    /// <summary>Returns null for a type that was generated at run time.</summary>
    internal Type? FindType(string name)
    {
        // A dump omits the assemblies, and several can have an internal type of one name. A type argument is therefore
        // sought first beside the type that precedes it.
        Type? previous = null;
        return Type.GetType(
            name,
            assemblyResolver: wanted => _assemblies.Find(each => each.GetName().Name == wanted.Name),
            typeResolver: (assembly, type, _) =>
                previous = (assembly ?? previous?.Assembly)?.GetType(type)
                    ?? _assemblies.Select(each => each.GetType(type)).OfType<Type>().FirstOrDefault()
        );
    }

    /// <summary>
    /// Returns null for overloads with IL of equal length, and for a generic method, whose type arguments a dump omits.
    /// </summary>
    internal MethodBase? FindMethod(MethodKey method)
    {
        // Any dot may end the type's name: constructors and explicit interface implementations have dots too.
        var name = method.FullName;
        for (var dot = name.LastIndexOf('.'); dot > 0; dot = name.LastIndexOf('.', dot - 1))
        {
            if (FindType(name[..dot]) is not { } type)
                continue;
            var overloads = type.GetMember(name[(dot + 1)..], Declared)
                .OfType<MethodBase>()
                .Where(each => each.GetMethodBody()?.GetILAsByteArray()?.Length == method.IlBytes);
            return overloads.ToList() is [{ IsGenericMethod: false } only] ? only : null;
        }

        return null;
    }
}
