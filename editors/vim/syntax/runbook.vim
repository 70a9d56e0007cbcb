" Runbooks of reprise: the language, with shell where there is code.
if exists('b:current_syntax') | finish | endif

syntax include @runbookShell syntax/sh.vim
unlet! b:current_syntax

syntax keyword runbookBlock runbook part step phase use parallel rolling first
syntax keyword runbookDeclaration inventory input secret hosts shell lock report notify output
syntax keyword runbookAction run write stash upload download reboot reconnect confirm ask apply rollback
syntax keyword runbookCheck require unless check tcp http says
syntax keyword runbookOption on where after when by of as if interrupted rerun anytime retry timeout every up to
syntax keyword runbookOption restricted reserved within for lasting else failure stop continue no keep nothing at end from is
syntax keyword runbookOption content mode owner line matching before create parents validate with without template section summary language env file directory key command prompt
syntax keyword runbookOption point return overridden result fresh yielding dispensable login
syntax keyword runbookOperator and or not in
syntax keyword runbookConstant true false
syntax keyword runbookOption optional single exported any agreed
syntax keyword runbookType string int bool duration list

syntax match runbookNumber '\v<\d+(ms|s|m|h)?>'
syntax match runbookName '\v\$\$|\$\{?\w+\}?' contained
syntax match runbookEscape '\\.' contained
syntax region runbookString start='"' skip='\\.' end='"' oneline contains=runbookName,runbookEscape
syntax match runbookComment '//.*$' contains=runbookTodo,@Spell
syntax match runbookDocumentation '///.*$' contains=@Spell
syntax keyword runbookTodo TODO FIXME contained
syntax region runbookCode matchgroup=runbookFence start='`' end='`' oneline keepend
  \ contains=@runbookShell
syntax region runbookCode matchgroup=runbookFence start='```\s*$' end='^\s*```\s*$' keepend
  \ contains=@runbookShell
" Far up enough to know whether a line stands in code.
syntax sync minlines=200

highlight default link runbookBlock Structure
highlight default link runbookDeclaration Keyword
highlight default link runbookAction Statement
highlight default link runbookCheck Conditional
highlight default link runbookOption Keyword
highlight default link runbookOperator Operator
highlight default link runbookConstant Boolean
highlight default link runbookType Type
highlight default link runbookNumber Number
highlight default link runbookName Identifier
highlight default link runbookEscape SpecialChar
highlight default link runbookString String
highlight default link runbookComment Comment
highlight default link runbookDocumentation SpecialComment
highlight default link runbookTodo Todo
highlight default link runbookFence Delimiter

let b:current_syntax = 'runbook'
