// Constructors, assignments and destructors that are compiled once. For a large struct, the compiler
// would otherwise generate them again in every translation unit. PURE.
//
// Such a struct is not an aggregate, so every scalar member needs a default value.
#ifndef XCE_MODEL_TYPES_OUT_OF_LINE_H_
#define XCE_MODEL_TYPES_OUT_OF_LINE_H_

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type
#define XCE_DECLARE_OUT_OF_LINE(Type) \
  Type();                             \
  Type(const Type&);                  \
  Type(Type&&) noexcept;              \
  Type& operator=(const Type&);       \
  Type& operator=(Type&&) noexcept;   \
  ~Type()

#define XCE_DEFINE_OUT_OF_LINE(Type)                \
  Type::Type() = default;                           \
  Type::Type(const Type&) = default;                \
  Type::Type(Type&&) noexcept = default;            \
  Type& Type::operator=(const Type&) = default;     \
  Type& Type::operator=(Type&&) noexcept = default; \
  Type::~Type() = default
// NOLINTEND(bugprone-macro-parentheses)

#endif  // XCE_MODEL_TYPES_OUT_OF_LINE_H_
