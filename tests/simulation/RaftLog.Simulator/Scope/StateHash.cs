using System.Linq.Expressions;
using System.Reflection;

namespace RaftLog.Simulator.Scope;

/// <summary>
/// Computes a deep 64-bit hash of an object's private fields, so that states with equal hashes behave identically.
/// Ignores the unused capacity of buffers, and visits each object once. Visitors are compiled per type to avoid boxing.
/// </summary>
internal sealed class StateHash
{
    private static readonly MethodInfo MixMethod = typeof(StateHash).GetMethod(
        nameof(Mix),
        BindingFlags.Instance | BindingFlags.NonPublic
    )!;
    private static readonly MethodInfo VisitMethod = typeof(StateHash).GetMethod(
        nameof(Visit),
        BindingFlags.Instance | BindingFlags.NonPublic
    )!;
    private static readonly MethodInfo ItemsMethod = typeof(StateHash).GetMethod(
        nameof(VisitItems),
        BindingFlags.Instance | BindingFlags.NonPublic
    )!;

    /// <summary>
    /// Fields left out of the hash: scratch space for sorting, and values that never change in the search.
    /// </summary>
    private static readonly HashSet<string> Skipped =
    [
        "_scratch",
        "_options",
        "<Options>k__BackingField",
        "_random",
        "_members",
        "options",
    ];

    private readonly Dictionary<Type, Action<StateHash, object>> _visitors = [];
    private readonly Dictionary<Type, Delegate> _items = [];
    private readonly Dictionary<object, int> _seen = new(ReferenceEqualityComparer.Instance);
    private ulong _hash;

    internal ulong Of(object root)
    {
        _seen.Clear();
        _hash = 14695981039346656037;
        Visit(root);
        return _hash ^ (_hash >> 31);
    }

    private void Mix(long value)
    {
        _hash = (_hash ^ (ulong)value) * 0x9E3779B97F4A7C15;
        _hash ^= _hash >> 29;
    }

    private void Visit(object? value)
    {
        if (value is null or string or Delegate or Payload)
        {
            Mix(value is null ? -1 : -2);
            return;
        }

        if (_seen.TryGetValue(value, out var order))
        {
            Mix(order);
            return;
        }

        _seen.Add(value, _seen.Count);
        var type = value.GetType();
        if (!_visitors.TryGetValue(type, out var visitor))
            _visitors[type] = visitor = VisitorOf(type);
        visitor(this, value);
    }

    private void VisitItems<T>(T[] items, int count)
    {
        Mix(count);
        if (!_items.TryGetValue(typeof(T), out var known))
        {
            var item = Expression.Parameter(typeof(T));
            var self = Expression.Parameter(typeof(StateHash));
            _items[typeof(T)] = known = Expression
                .Lambda<Action<StateHash, T>>(Expression.Block([.. Of(self, item)]), self, item)
                .Compile();
        }

        var visit = (Action<StateHash, T>)known;
        for (var i = 0; i < count; i++)
            visit(this, items[i]);
    }

    private static Action<StateHash, object> VisitorOf(Type type)
    {
        var self = Expression.Parameter(typeof(StateHash));
        var value = Expression.Parameter(typeof(object));
        var typed = Expression.Convert(value, type);
        List<Expression> steps;
        if (type.IsArray)
        {
            steps =
            [
                Expression.Call(
                    self,
                    ItemsMethod.MakeGenericMethod(type.GetElementType()!),
                    typed,
                    Expression.ArrayLength(typed)
                ),
            ];
        }
        else if (type.GetField("_items", BindingFlags.Instance | BindingFlags.NonPublic) is { } items)
        {
            // A list, or a buffer of effects, which is empty between two steps.
            var count = Expression.Property(typed, "Count");
            steps =
            [
                Expression.Call(
                    self,
                    ItemsMethod.MakeGenericMethod(items.FieldType.GetElementType()!),
                    Expression.Field(typed, items),
                    count
                ),
            ];
        }
        else
        {
            steps = [.. FieldsOf(type).SelectMany(field => Of(self, Expression.Field(typed, field)))];
        }

        steps.Add(Expression.Empty());
        return Expression.Lambda<Action<StateHash, object>>(Expression.Block(steps), self, value).Compile();
    }

    /// <summary>Mixes in a value: numbers as they are, structures field by field, objects by a visit.</summary>
    private static IEnumerable<Expression> Of(Expression self, Expression value)
    {
        var type = value.Type;
        if (type == typeof(bool))
            return
            [
                Expression.Call(
                    self,
                    MixMethod,
                    Expression.Condition(value, Expression.Constant(1L), Expression.Constant(0L))
                ),
            ];
        if (type == typeof(Guid))
            return
            [
                Expression.Call(
                    self,
                    MixMethod,
                    Expression.Convert(Expression.Call(value, "GetHashCode", null), typeof(long))
                ),
            ];
        if (type.IsPrimitive || type.IsEnum)
            return [Expression.Call(self, MixMethod, Expression.Convert(value, typeof(long)))];
        if (!type.IsValueType)
            return [Expression.Call(self, VisitMethod, Expression.Convert(value, typeof(object)))];
        return FieldsOf(type).SelectMany(field => Of(self, Expression.Field(value, field)));
    }

    private static List<FieldInfo> FieldsOf(Type type)
    {
        var all = new List<FieldInfo>();
        for (
            var each = type;
            each is not null && each != typeof(object) && each != typeof(ValueType);
            each = each.BaseType
        )
            all.AddRange(
                each.GetFields(
                    BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public | BindingFlags.DeclaredOnly
                )
            );
        all.RemoveAll(field => Skipped.Contains(field.Name));
        return all;
    }
}
