using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RaftLog.Client.Serialization;

/// <summary>
/// Finds the members that System.Text.Json drops, or treats differently from their Newtonsoft.Json attributes. Trimming
/// can hide such a member.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A type that is trimmed is not reported.")]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that is trimmed is not reported.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member that is trimmed is not reported.")]
internal static class JsonContracts
{
    private const string NewtonsoftIgnore = "Newtonsoft.Json.JsonIgnoreAttribute";
    private const string NewtonsoftProperty = "Newtonsoft.Json.JsonPropertyAttribute";
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type[] IdsAndTimes = [typeof(Guid), typeof(DateTime), typeof(DateTimeOffset)];

    /// <summary>Returns the contracts of a type and of all types that it contains.</summary>
    private static List<JsonTypeInfo> Of(JsonTypeInfo root)
    {
        const int ContractsMax = 1000; // a generic type can expand without end
        List<JsonTypeInfo> contracts = [root];
        HashSet<Type> seen = [root.Type];
        for (var i = 0; i < contracts.Count && i < ContractsMax; i++)
        {
            foreach (var type in PartsOf(contracts[i]).Where(seen.Add))
            {
                try
                {
                    if (root.Options.TryGetTypeInfo(type, out var contract))
                        contracts.Add(contract);
                }
                catch (Exception e) when (e is InvalidOperationException or NotSupportedException or ArgumentException)
                {
                    // The serializer reports an invalid type if a value has it.
                }
            }
        }

        return contracts;
    }

    /// <summary>Finds the members that are written, although Newtonsoft.Json would leave them out.</summary>
    private static IEnumerable<string> FindLeaks(JsonTypeInfo root) =>
        from contract in Of(root)
        from property in contract.Properties
        where property.Get is not null && AttributeOf(property.AttributeProvider, NewtonsoftIgnore) is not null
        select $"{contract.Type.Name}.{property.Name} is published, because System.Text.Json ignores Newtonsoft's [JsonIgnore]. Add System.Text.Json's [JsonIgnore]";

    internal static List<SerdeProblem> FindProblems(JsonTypeInfo root, bool isWriting)
    {
        List<string> problems = [];
        foreach (var contract in Of(root).Where(static each => each.Kind == JsonTypeInfoKind.Object))
        {
            var type = contract.Type.Name;
            foreach (var field in contract.Type.GetFields().Where(field => IsDropped(field, contract)))
                problems.Add(
                    $"{type}.{field.Name} is a field, which System.Text.Json drops. Add [JsonInclude] or [JsonIgnore]"
                );
            if (IsOpaque(contract))
                problems.Add($"{type} has only private fields, which System.Text.Json drops. Add a JsonConverter");
            if (isWriting && FindUndeclaredSubtype(contract) is { } subtype)
                problems.Add(
                    $"{subtype.Name} is written as a {type}, without its own members. Add [JsonDerivedType(typeof({subtype.Name}), \"{subtype.Name}\")] to {type}"
                );
            foreach (var property in contract.Properties.Where(static each => each.Get is not null))
            {
                if (NewtonsoftNameOf(property) is { } name && name != property.Name)
                    problems.Add(
                        $"{type}.{property.Name} is not named {name}, because System.Text.Json ignores Newtonsoft's [JsonProperty]. Add [JsonPropertyName(\"{name}\")]"
                    );
                if (!isWriting && IsLeftEmpty(property, contract))
                    problems.Add(
                        $"{type}.{property.Name} has no public setter, so it is not read. Add a setter, a parameter of the [JsonConstructor], or [JsonIgnore]"
                    );
            }
        }

        problems.AddRange(
            from union in Of(root).Where(IsAmbiguousUnion)
            select $"{union.Type.Name} is a union whose cases System.Text.Json cannot tell apart when it reads them. Add [JsonUnion] with a TypeClassifier"
        );
        var leaks = isWriting ? FindLeaks(root) : [];
        return
        [
            .. leaks.Select(static leak => new SerdeProblem(leak) { IsLeak = true }),
            .. problems.Select(static problem => new SerdeProblem(problem)),
        ];
    }

    private static IEnumerable<Type> PartsOf(JsonTypeInfo contract) =>
        [
            .. contract
                .Properties.Where(static p => p is { Get: not null, CustomConverter: null })
                .Select(static p => p.PropertyType),
            .. contract.UnionCases.Select(static each => each.CaseType),
            .. contract.PolymorphismOptions?.DerivedTypes.Select(static each => each.DerivedType) ?? [],
            .. contract.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary
                ? contract.Type.GenericTypeArguments
                : [],
            .. new[] { contract.Type.GetElementType(), Nullable.GetUnderlyingType(contract.Type) }.OfType<Type>(),
        ];

    /// <summary>Without a classifier, only the kind of JSON value selects a case.</summary>
    private static bool IsAmbiguousUnion(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Union, TypeClassifier: null }
        && contract.UnionCases.Count(each =>
            contract.Options.TryGetTypeInfo(each.CaseType, out var part)
            && part.Kind is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary
        ) > 1;

    private static bool IsDropped(FieldInfo field, JsonTypeInfo contract) =>
        !field.IsStatic
        && !contract.Options.IncludeFields
        && !field.IsDefined(typeof(JsonIncludeAttribute))
        && !field.IsDefined(typeof(JsonIgnoreAttribute))
        && AttributeOf(field, NewtonsoftIgnore) is null;

    /// <summary>True for a value such as a <c>BigInteger</c>, whose properties are all computed.</summary>
    private static bool IsOpaque(JsonTypeInfo contract) =>
        contract.Type.IsValueType
        && Nullable.GetUnderlyingType(contract.Type) is null
        && contract.Type.GetFields(Instance) is { Length: > 0 } fields
        && fields.All(static field => !field.IsPublic && !field.IsDefined(typeof(CompilerGeneratedAttribute)))
        && !contract.Properties.Any(static property => property.Set is not null)
        && ConstructorOf(contract) is null;

    /// <summary>Finds a loaded type that adds properties. With polymorphism, an undeclared type fails loudly.</summary>
    private static Type? FindUndeclaredSubtype(JsonTypeInfo contract) =>
        contract is { Type: { IsSealed: false } type, PolymorphismOptions: null }
            ? UsersOf(type.Assembly)
                .SelectMany(TypesOf)
                .FirstOrDefault(other =>
                    other is { IsAbstract: false }
                    && other != type
                    && type.IsAssignableFrom(other)
                    && StoredNamesOf(other).Except(type.GetProperties().Select(static each => each.Name)).Any()
                )
            : null;

    /// <summary>Omits computed properties.</summary>
    private static IEnumerable<string> StoredNamesOf(Type type) =>
        type.GetProperties()
            .Where(static each =>
                each.CanWrite || each.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true
            )
            .Select(static each => each.Name);

    private static IEnumerable<Assembly> UsersOf(Assembly assembly) =>
        AppDomain
            .CurrentDomain.GetAssemblies()
            .Where(each =>
                RuntimeFeature.IsDynamicCodeSupported
                && !each.IsDynamic
                && each.GetReferencedAssemblies().Any(name => name.Name == assembly.GetName().Name)
            )
            .Prepend(assembly);

    private static Type?[] TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types;
        }
    }

    private static bool IsLeftEmpty(JsonPropertyInfo property, JsonTypeInfo contract) =>
        property is { Set: null, AttributeProvider: PropertyInfo member }
        && (
            property.ObjectCreationHandling
            ?? contract.PreferredPropertyObjectCreationHandling
            ?? contract.Options.PreferredObjectCreationHandling
        ) != JsonObjectCreationHandling.Populate
        && !contract.Type.IsAbstract
        && !IsConstructorParameter(member.Name, contract)
        && HasState(member, contract);

    /// <summary>A constant or a computed property has no state to lose. An id or a time is no constant.</summary>
    private static bool HasState(PropertyInfo member, JsonTypeInfo contract) =>
        member.SetMethod is not null
        || (
            member.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true
                ? IsMutable(member.PropertyType)
                    || IdsAndTimes.Contains(member.PropertyType)
                    || IsReadWithoutInitializers(contract)
                    || contract.Type.GetConstructors(Instance).Any(each => HasParameter(each, member.Name))
                : member.DeclaringType?.GetFields(Instance).Any(field => IsOnlyViewOf(field, member, contract)) == true
        );

    private static bool IsReadWithoutInitializers(JsonTypeInfo contract) =>
        contract.Type.IsValueType
        && ConstructorOf(contract) is null
        && contract.Type.GetConstructor(Type.EmptyTypes) is null;

    private static bool IsMutable(Type type) =>
        typeof(IEnumerable).IsAssignableFrom(type)
            ? type.IsGenericType
                && (
                    typeof(ICollection).IsAssignableFrom(type)
                    || type.Name is "IList`1" or "ICollection`1" or "IDictionary`2" or "ISet`1" or "HashSet`1"
                )
            : !type.IsValueType && type.GetProperties().Any(HasMutatingSetter);

    /// <summary>An <c>init</c> accessor has a required modifier.</summary>
    private static bool HasMutatingSetter(PropertyInfo member) =>
        member.SetMethod is { IsStatic: false, IsPublic: true } setter
        && setter.ReturnParameter.GetRequiredCustomModifiers() is [];

    /// <summary>
    /// Returns true if a property can expose a private collection that deserialization does not fill.
    /// </summary>
    private static bool IsOnlyViewOf(FieldInfo field, PropertyInfo view, JsonTypeInfo contract)
    {
        var name = field.Name.TrimStart('_');
        return !field.IsPublic
            && !field.IsDefined(typeof(CompilerGeneratedAttribute))
            && !field.IsDefined(typeof(JsonIncludeAttribute))
            && IsMutable(field.FieldType)
            && typeof(IEnumerable).IsAssignableFrom(view.PropertyType)
            && view.PropertyType.IsGenericType
            && view.PropertyType.GenericTypeArguments.SequenceEqual(field.FieldType.GenericTypeArguments)
            && !IsConstructorParameter(name, contract)
            && !contract.Properties.Any(other =>
                other.Set is not null
                && (
                    other.PropertyType.IsAssignableFrom(field.FieldType)
                    || name.Equals(other.Name, StringComparison.OrdinalIgnoreCase)
                )
            );
    }

    private static bool IsConstructorParameter(string name, JsonTypeInfo contract) =>
        ConstructorOf(contract) is { } constructor && HasParameter(constructor, name);

    /// <summary>Returns the constructor that System.Text.Json calls; null if it passes no arguments.</summary>
    private static ConstructorInfo? ConstructorOf(JsonTypeInfo contract) =>
        contract.CreateObject is not null
            ? null
            : contract
                .Type.GetConstructors(Instance)
                .FirstOrDefault(static each => each.IsDefined(typeof(JsonConstructorAttribute)))
                ?? contract.Type.GetConstructors().MinBy(static each => each.GetParameters().Length);

    private static bool HasParameter(ConstructorInfo constructor, string name) =>
        constructor.GetParameters().Any(each => name.Equals(each.Name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Null if the property has no such name, or if System.Text.Json's attribute overrides it.</summary>
    private static string? NewtonsoftNameOf(JsonPropertyInfo property) =>
        AttributeOf(property.AttributeProvider, NewtonsoftProperty) is { } attribute
        && property.AttributeProvider?.IsDefined(typeof(JsonPropertyNameAttribute), inherit: false) == false
            ? attribute
                .ConstructorArguments.Concat(
                    attribute
                        .NamedArguments.Where(static a => a.MemberName == "PropertyName")
                        .Select(static a => a.TypedValue)
                )
                .Select(static argument => argument.Value as string)
                .FirstOrDefault()
            : null;

    private static CustomAttributeData? AttributeOf(ICustomAttributeProvider? member, string fullName) =>
        (member as MemberInfo)?.CustomAttributes.FirstOrDefault(attribute =>
            attribute.AttributeType.FullName == fullName
        );
}
